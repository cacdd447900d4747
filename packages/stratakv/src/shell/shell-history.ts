import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'

const maxLineCount = 1000

/** Where the lines are that people have typed into the shell, as the XDG base directories say. */
export function historyFile(environment: NodeJS.ProcessEnv): string {
  return join(environment.XDG_STATE_HOME || join(homedir(), '.local', 'state'), 'stratakv', 'history')
}

/** The lines in the file, newest first. None if it cannot be read. */
export function readHistory(file: string): string[] {
  try {
    return readFileSync(file, 'utf8').split('\n').filter(Boolean).reverse()
  } catch {
    return []
  }
}

/**
 * Keeps the newest lines. Nobody else may read the file, because there can be values in it. A shell without a history works too, so a directory
 * that cannot be written is no error.
 */
export function saveHistory(file: string, newestFirst: readonly string[]): void {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    writeFileSync(file, `${newestFirst.slice(0, maxLineCount).reverse().join('\n')}\n`, { mode: 0o600 })
  } catch {}
}
