import {
  FileIoError,
  type FileLock,
  type FileSystem,
  GiB,
  NoSpaceError,
  randomFraction,
  type SeededRandom,
  sleep,
} from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import type { FileOperation } from '@stratakv/testkit'
import { type FileCall, InterceptedFileSystem } from '@stratakv/testkit/internal'
import type { SimulatedProcess } from './simulated-process.ts'

export const dataDirectory = '/data'

const capacityBytes = GiB(100)
const maxSyncMs = 3

const needsSpace: ReadonlySet<FileOperation> = new Set(['write', 'append', 'allocate'])
const needsDescriptor: ReadonlySet<FileOperation> = new Set(['open', 'list', 'lock', 'syncDirectory'])
const syncs: ReadonlySet<FileOperation> = new Set(['sync', 'syncDirectory'])

/** The disk that all processes use. What a killed process has written stays, even if it was not synced. */
export class SharedDisk {
  /** With `low`, the disk reports no free space but accepts writes. With `full`, they fail with ENOSPC. */
  space: 'free' | 'low' | 'full' = 'free'
  /** Probability that a write or a sync fails with EIO. */
  errorRate = 0
  /** The process that has locked the data directory. */
  owner: SimulatedProcess | undefined
  readonly #files: FileSystem

  constructor(random: SeededRandom) {
    this.#files = createMemoryDisk({ random }, { durable: true })
  }

  createFileSystem(process: SimulatedProcess): FileSystem {
    const fileSystem = new InterceptedFileSystem(this.#files, async (call, run) => {
      if (syncs.has(call.operation)) await sleep(process.scheduler, maxSyncMs * randomFraction(process.random))
      this.#injectError(process, call)
      return run()
    })

    const lock = fileSystem.lock.bind(fileSystem)
    fileSystem.lock = async (path) => this.#releaseOnExit(process, path, await lock(path))
    fileSystem.diskSpace = async () => ({ capacityBytes, availableBytes: this.space === 'free' ? capacityBytes : 0 })
    return fileSystem
  }

  #injectError(process: SimulatedProcess, { operation, path }: FileCall): void {
    if (needsDescriptor.has(operation) && process.lacksDescriptor()) throw new FileIoError(path, operation, 'EMFILE')
    if (needsSpace.has(operation) && this.space === 'full') throw new NoSpaceError(path)

    const isWrite = needsSpace.has(operation) || syncs.has(operation)
    if (isWrite && randomFraction(process.random) < this.errorRate) throw new FileIoError(path, operation, 'EIO')
  }

  #releaseOnExit(process: SimulatedProcess, path: string, lock: FileLock): FileLock {
    const isDirectoryLock = path === `${dataDirectory}/LOCK`
    const release = () => {
      const wasHeld = process.exitListeners.delete(release)
      if (wasHeld && isDirectoryLock) this.owner = undefined
      return lock.release()
    }

    process.exitListeners.add(release)
    if (isDirectoryLock) this.owner = process
    return { release }
  }
}
