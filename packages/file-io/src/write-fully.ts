import { constants, write, writev } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { FileIoError } from '@stratakv/core'
import { openHandle } from './file-handle.ts'

type WriteCallback = (error: Error | null, byteCount: number) => void

/** Low-level writes to an open file, as in `node:fs`. A call may be a short write. */
export interface WriteSyscalls {
  write(fd: number, chunk: Uint8Array, start: number, length: number, offset: number, callback: WriteCallback): void
  writev(fd: number, chunks: readonly Uint8Array[], offset: number, callback: WriteCallback): void
  /**
   * Reopens the file with O_DSYNC, so that each write returns only when its bytes are durable. Resolves to `undefined`
   * where this is not supported.
   */
  openDsync(fd: number): Promise<FileHandle | undefined>
}

export const defaultWriteSyscalls: WriteSyscalls = {
  write,
  writev,
  /**
   * Reopens the file through its descriptor, because its path may now refer to another file. Only Linux supports that.
   * Besides, on macOS O_DSYNC gives weaker guarantees than fdatasync.
   */
  async openDsync(fd) {
    if (process.platform !== 'linux') return undefined
    // This fails if /proc is not mounted. The caller then falls back to a write followed by a sync.
    return openHandle(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_DSYNC).catch(() => undefined)
  },
}

/** Maximum buffers in one writev: IOV_MAX of Linux and macOS. */
const maxVectorCount = 1024
/** Maximum bytes in one write. Node allows less than 2^31, and Linux transfers at most 2^31 - 4096. */
const maxWriteBytes = 2 ** 30

export interface WriteRequest {
  readonly fd: number
  /** Used only in error messages. */
  readonly path: string
  readonly chunks: readonly Uint8Array[]
  readonly offset: number
}

/**
 * Writes all chunks starting at `offset`, retrying after short writes (caused by a signal, for example).
 *
 * Uses callbacks rather than `node:fs/promises`: for a small write, the promises and checks of a FileHandle cost as
 * much as the write.
 */
export function writeFully(syscalls: WriteSyscalls, { fd, path, chunks, offset }: WriteRequest): Promise<void> {
  return new Promise((resolve, reject) => {
    let pending = chunks.filter((chunk) => chunk.length > 0)
    let position = offset
    const callback: WriteCallback = (error, byteCount) => {
      if (error !== null) reject(error)
      // The system wrote nothing and reported no error. Retrying could loop forever.
      else if (byteCount === 0) reject(new FileIoError(path, 'write', 'EIO'))
      else {
        position += byteCount
        pending = skipBytes(pending, byteCount)
        next()
      }
    }
    const next = (): void => {
      if (pending.length === 0) resolve()
      else if (pending.length > 1) syscalls.writev(fd, pending.slice(0, maxVectorCount), position, callback)
      else syscalls.write(fd, pending[0]!, 0, Math.min(pending[0]!.length, maxWriteBytes), position, callback)
    }
    next()
  })
}

/** The chunks without their first `byteCount` bytes. */
function skipBytes(chunks: readonly Uint8Array[], byteCount: number): Uint8Array[] {
  let bytesToSkip = byteCount
  let index = 0
  while (index < chunks.length && bytesToSkip >= chunks[index]!.length) {
    bytesToSkip -= chunks[index]!.length
    index++
  }
  const rest = chunks.slice(index)
  if (bytesToSkip > 0) rest[0] = rest[0]!.subarray(bytesToSkip)
  return rest
}
