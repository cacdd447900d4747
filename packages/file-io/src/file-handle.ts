import { fdatasync, fsync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { promisify } from 'node:util'

/** Like `open` of `node:fs/promises`. Yarn's Plug'n'Play replaces that, and its handles cannot be synced or disposed of. */
export async function openHandle(path: string, flags?: string | number, mode?: number): Promise<FileHandle> {
  const handle = await open(path, flags, mode)
  if (process.versions.pnp === undefined) return handle
  return Object.assign(handle, {
    sync: () => promisify(fsync)(handle.fd),
    datasync: () => promisify(fdatasync)(handle.fd),
    [Symbol.asyncDispose]: () => handle.close(),
  })
}
