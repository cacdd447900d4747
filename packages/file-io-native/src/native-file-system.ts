import type {
  DirectoryEntry,
  DiskSpace,
  File,
  FileLock,
  FileStatus,
  FileSystem,
  FileSystemSupports,
  OpenMode,
} from '@stratakv/core'
import { assert, checkArgument, is, openModeCheck } from '@stratakv/core/internal'
import { createNodeFileSystem } from '@stratakv/file-io'
import { NativeUnavailableError } from './errors.ts'
import { loadBinding, type NativeBinding } from './native-binding.ts'
import { NativeCalls } from './native-calls.ts'
import { NativeFile } from './native-file.ts'

/**
 * How files are read and written. `native`: through the page cache, on this package's thread pool.
 * `native-direct`: bypassing the page cache, with O_DIRECT (Linux only). `native-uring`: through the page cache, with
 * io_uring (Linux only).
 */
export type NativeBackend = 'native' | 'native-direct' | 'native-uring'

/** The I/O backend, and the size of its thread pool or ring. */
export interface NativeFileSystemOptions {
  /** Default `native`. */
  readonly backend?: NativeBackend
  /**
   * Maximum number of threads, which is also the maximum number of concurrent disk operations. Threads start on demand.
   * Default 4.
   */
  readonly threadCount?: number
  /**
   * For `native-uring`: number of entries in the submission queue, default 256. If the kernel does not allow io_uring,
   * or rejects this value (it accepts at most 32,768), the `native` backend is used instead.
   */
  readonly ringEntryCount?: number
}

/** The local file system, accessed from Rust. */
export interface NativeFileSystem extends FileSystem, AsyncDisposable {
  /** The backend in use. This is `native` if the kernel does not allow io_uring. */
  readonly backend: NativeBackend
  /** Why the backend in use differs from the requested one, or undefined if it does not. */
  readonly fallback: string | undefined
  /**
   * Whether this file bypasses the page cache. Can be false even with `native-direct`, because not every OS file system
   * supports O_DIRECT.
   * @throws AssertionError if the file was not opened by this instance
   */
  isDirect(file: File): boolean
  /**
   * Waits for in-flight calls, closes any open files, and stops the threads. Later calls throw ClosedError. Idempotent.
   */
  close(): Promise<void>
}

const nativeBackendCheck = is.keyOf<NativeBackend>({ native: true, 'native-direct': true, 'native-uring': true })
const nativeFileSystemOptionsCheck = is.options<NativeFileSystemOptions>({
  backend: nativeBackendCheck,
  threadCount: is.nonNegative,
  ringEntryCount: is.nonNegative,
})
const fileCheck = is.implementing('File', 'sizeBytes', 'readAt')

/**
 * Opens the native file system. @throws NativeUnavailableError if there is no binary, or the binary does not support
 * the requested backend
 */
export function openNativeFileSystem(options: NativeFileSystemOptions = {}): NativeFileSystem {
  checkArgument('options', options, nativeFileSystemOptionsCheck)
  const loadResult = loadBinding()
  if ('unavailableReason' in loadResult)
    throw new NativeUnavailableError(options.backend ?? 'native', loadResult.unavailableReason)
  return new RustFileSystem(loadResult.binding, options)
}

/**
 * Like {@link openNativeFileSystem}, but returns undefined if there is no binary, or the binary does not support the
 * requested backend.
 */
export function findNativeFileSystem(options: NativeFileSystemOptions = {}): NativeFileSystem | undefined {
  checkArgument('options', options, nativeFileSystemOptionsCheck)
  try {
    return openNativeFileSystem(options)
  } catch (error) {
    if (error instanceof NativeUnavailableError) return undefined
    throw error
  }
}

const openModeCodes: Readonly<Record<OpenMode, number>> = { read: 0, write: 1, create: 2, 'create-new': 3 }

/**
 * File I/O and directory syncs run in Rust. All other calls are delegated to `@stratakv/file-io`, because they are
 * rare. File locks also have to be delegated: a lock excludes another process only if both processes use the same
 * locking mechanism.
 */
class RustFileSystem implements NativeFileSystem {
  readonly supports: FileSystemSupports = { link: true, allocate: process.platform === 'linux', durable: true }
  readonly backend: NativeBackend
  readonly fallback: string | undefined
  readonly #nodeFileSystem = createNodeFileSystem()
  readonly #calls: NativeCalls
  readonly #fileIds = new WeakMap<File, number>()

  constructor(binding: NativeBinding, options: NativeFileSystemOptions) {
    const { backend = 'native', threadCount = 4, ringEntryCount = 256 } = options
    assert(
      Number.isInteger(threadCount) && threadCount >= 1 && threadCount <= 1024,
      'threadCount must be from 1 to 1024',
    )
    assert(Number.isInteger(ringEntryCount) && ringEntryCount >= 1, 'ringEntryCount must be a positive integer')
    this.#calls = new NativeCalls(binding, {
      threadCount,
      direct: backend === 'native-direct',
      ...(backend === 'native-uring' ? { ringEntryCount } : {}),
    })
    const { disk } = this.#calls
    if (backend === 'native-direct' && !disk.hasDirect) {
      disk.stop()
      throw new NativeUnavailableError(backend, `O_DIRECT exists only on Linux, and this is ${process.platform}`)
    }
    const lacksRing = backend === 'native-uring' && !disk.hasRing
    this.backend = lacksRing ? 'native' : backend
    this.fallback = lacksRing ? `io_uring is unavailable: ${disk.ringSetupError}` : undefined
  }

  async open(path: string, mode: OpenMode): Promise<File> {
    checkArgument('path', path, is.string)
    checkArgument('mode', mode, openModeCheck)
    const fileId = await this.#calls.run(path, 'open', (slot) => this.#calls.disk.open(slot, path, openModeCodes[mode]))
    const file = new NativeFile(path, this.#calls, fileId, mode !== 'read')
    this.#fileIds.set(file, fileId)
    return file
  }

  isDirect(file: File): boolean {
    checkArgument('file', file, fileCheck)
    const fileId = this.#fileIds.get(file)
    assert(fileId !== undefined, 'the file must have been opened by this file system')
    return this.#calls.disk.isDirect(fileId)
  }

  async syncDirectory(path: string): Promise<void> {
    checkArgument('path', path, is.string)
    await this.#calls.run(path, 'syncDirectory', (slot) => this.#calls.disk.syncDirectory(slot, path))
  }

  createDirectory = (path: string): Promise<void> => this.#nodeFileSystem.createDirectory(path)
  list = (path: string): Promise<DirectoryEntry[]> => this.#nodeFileSystem.list(path)
  stat = (path: string): Promise<FileStatus | undefined> => this.#nodeFileSystem.stat(path)
  rename = (from: string, to: string): Promise<void> => this.#nodeFileSystem.rename(from, to)
  link = (existing: string, path: string): Promise<void> => this.#nodeFileSystem.link(existing, path)
  remove = (path: string): Promise<void> => this.#nodeFileSystem.remove(path)
  removeDirectory = (path: string): Promise<void> => this.#nodeFileSystem.removeDirectory(path)
  lock = (path: string): Promise<FileLock> => this.#nodeFileSystem.lock(path)
  diskSpace = (path: string): Promise<DiskSpace> => this.#nodeFileSystem.diskSpace(path)

  close(): Promise<void> {
    return this.#calls.stop()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
