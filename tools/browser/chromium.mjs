// Starts headless Chromium, if it is installed on this machine (on Debian: the package `chromium`). Nothing is downloaded.
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { chromium } from 'playwright-core'

const names = ['chromium', 'chromium-browser', 'google-chrome']

/** @returns {string | undefined} the path of the program */
export function findChromium() {
  return process.env.PATH.split(delimiter)
    .flatMap((directory) => names.map((name) => join(directory, name)))
    .find((path) => existsSync(path))
}

/**
 * Starts Chromium. Without Chromium, prints that this is skipped and ends the process. @returns
 * {Promise<import('playwright-core').Browser>}
 */
export async function launchChromium(whatIsSkipped) {
  const executablePath = findChromium()
  if (executablePath === undefined) {
    console.log(`chromium not found: ${whatIsSkipped} skipped`)
    process.exit(0)
  }
  // Chromium's sandbox does not work for root. That is safe here, because the browser opens only our own files.
  return chromium.launch({ executablePath, chromiumSandbox: process.getuid?.() !== 0 })
}
