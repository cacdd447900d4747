import { fdatasync, fsync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { promisify } from 'node:util'
import { checksInvariants } from '@stratakv/core/internal'

const openHandles = new Set<FileHandle>()

/**
 * Like `open` of `node:fs/promises`, but the handle is not garbage collected until it is closed. Node would end the
 * process, for example some time after a script has last used an engine. With `checksInvariants` it still does, so that
 * tests notice a leak.
 */
export async function openHandle(path: string, flags?: string | number, mode?: number): Promise<FileHandle> {
  const handle = await open(path, flags, mode)
  const close = handle.close.bind(handle)
  handle.close = () => {
    openHandles.delete(handle)
    return close()
  }
  if (!checksInvariants) openHandles.add(handle)

  // Yarn's Plug'n'Play replaces `open`, and its handles cannot be synced or disposed of.
  if (process.versions.pnp === undefined) return handle
  return Object.assign(handle, {
    sync: () => promisify(fsync)(handle.fd),
    datasync: () => promisify(fdatasync)(handle.fd),
    [Symbol.asyncDispose]: () => handle.close(),
  })
}
