import { dirname } from 'node:path'
import { openHandle } from '@stratakv/file-io/internal'
import { CommandError } from './command-error.ts'

/**
 * Durably creates a file that only its owner can read, unless `mode` says otherwise. It never replaces a file, which may
 * be the only copy of a key. @throws STRATAKV_KEY_FILE
 */
export async function createPrivateFile(path: string, text: string, mode = 0o600): Promise<void> {
  try {
    await using file = await openHandle(path, 'wx', mode)
    await file.writeFile(text)
    await file.sync()
    if (process.platform === 'win32') return
    await using directory = await openHandle(dirname(path))
    await directory.sync()
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const reason = code === 'EEXIST' ? 'it exists, and is not replaced' : message
    throw new CommandError('STRATAKV_KEY_FILE', `cannot create ${path}: ${reason}`, { cause })
  }
}
