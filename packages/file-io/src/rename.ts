import { rename } from 'node:fs/promises'
import { sleep, systemClock } from '@stratakv/core'
import { getErrno } from './errno.ts'

const sharingErrnos: readonly unknown[] = ['EPERM', 'EACCES', 'EBUSY']
/** The delays double, so they add up to two seconds. */
const maxRetryDelayMs = 1024

/**
 * Like `rename` of `node:fs`. Windows refuses to replace a file that is open, and virus scanners, indexers and other
 * openers of a directory open files briefly. So there, a refusal is retried.
 */
export async function renameWithRetry(from: string, to: string): Promise<void> {
  for (let delayMs = 1; ; delayMs *= 2) {
    try {
      return await rename(from, to)
    } catch (error) {
      const mayBeOpen = process.platform === 'win32' && sharingErrnos.includes(getErrno(error))
      if (!mayBeOpen || delayMs > maxRetryDelayMs) throw error
    }
    await sleep(systemClock(), delayMs)
  }
}
