import type { FileSystem } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { type FileCall, type FileOperation, fileOperations, InterceptedFileSystem } from './intercepted-file-system.ts'

/** How many operations a {@link CountingFileSystem} keeps in its log. */
export interface CountingFileSystemOptions {
  /**
   * Minimum number of recent entries that the log keeps. Older entries are dropped when the log reaches twice this
   * size. Default: 100,000.
   */
  readonly maxLogEntries?: number
}

/** A log entry: the start or end of a call, or a note added by the test. */
export type FileEvent =
  | {
      readonly phase: 'start' | 'done' | 'failed'
      readonly operation: FileOperation
      readonly path: string
      /**
       * Number of bytes to read or write. In the `done` event of a read, the number of bytes actually read. 0 for all
       * other operations.
       */
      readonly byteCount: number
    }
  | { readonly phase: 'note'; readonly text: string }

/**
 * A wrapper that counts and logs the calls to a file system. With {@link note} a test can add its own events to the
 * log, for example to check that data was synced before a response was sent.
 */
export interface CountingFileSystem extends FileSystem {
  readonly inner: FileSystem
  /** Number of successful calls per operation. */
  readonly counts: Readonly<Record<FileOperation, number>>
  readonly readBytes: number
  readonly writtenBytes: number
  /** Oldest first. */
  readonly log: readonly FileEvent[]
  note(text: string): void
  /** Sets all counts to 0 and empties the log. */
  reset(): void
}

const countingFileSystemOptionsCheck = is.options<CountingFileSystemOptions>({ maxLogEntries: is.nonNegative })

/** Wraps a file system to count and log its operations. */
export function countingFileSystem(inner: FileSystem, options: CountingFileSystemOptions = {}): CountingFileSystem {
  checkArgument('inner', inner, is.fileSystem)
  checkArgument('options', options, countingFileSystemOptionsCheck)
  return new CountingFileSystemImpl(inner, options.maxLogEntries ?? 100_000)
}

class CountingFileSystemImpl extends InterceptedFileSystem implements CountingFileSystem {
  readonly #maxLogEntries: number
  #counts = zeroCounts()
  #readBytes = 0
  #writtenBytes = 0
  #log: FileEvent[] = []

  constructor(inner: FileSystem, maxLogEntries: number) {
    super(inner, (call, run) => this.#count(call, run))
    this.#maxLogEntries = maxLogEntries
  }

  get counts(): Readonly<Record<FileOperation, number>> {
    return this.#counts
  }

  get readBytes(): number {
    return this.#readBytes
  }

  get writtenBytes(): number {
    return this.#writtenBytes
  }

  get log(): readonly FileEvent[] {
    return this.#log
  }

  note(text: string): void {
    this.#add({ phase: 'note', text })
  }

  reset(): void {
    this.#counts = zeroCounts()
    this.#readBytes = 0
    this.#writtenBytes = 0
    this.#log = []
  }

  async #count<T>(call: FileCall, run: () => Promise<T>): Promise<T> {
    const { operation, path } = call
    const requested = requestedBytes(call)
    this.#add({ phase: 'start', operation, path, byteCount: requested })
    try {
      const result = await run()
      const byteCount = operation === 'read' ? Number(result) : requested
      if (operation === 'read') this.#readBytes += byteCount
      if (operation === 'write' || operation === 'append') this.#writtenBytes += byteCount
      this.#counts[operation]++
      this.#add({ phase: 'done', operation, path, byteCount })
      return result
    } catch (error) {
      this.#add({ phase: 'failed', operation, path, byteCount: requested })
      throw error
    }
  }

  #add(event: FileEvent): void {
    this.#log.push(event)
    // Drop entries in bulk, because dropping one per call would be slow.
    if (this.#log.length >= 2 * this.#maxLogEntries) this.#log = this.#log.slice(-this.#maxLogEntries)
  }
}

function requestedBytes({ target, chunks }: FileCall): number {
  if (target !== undefined) return target.length
  let sum = 0
  for (const chunk of chunks ?? []) sum += chunk.length
  return sum
}

function zeroCounts(): Record<FileOperation, number> {
  return Object.fromEntries(fileOperations.map((operation) => [operation, 0])) as Record<FileOperation, number>
}
