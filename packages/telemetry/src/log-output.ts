import { fstatSync, write, writeSync } from 'node:fs'
import { promisify } from 'node:util'
import { type Clock, MiB, sleep } from '@stratakv/core'
import { embeddedClock } from '@stratakv/core/internal'

/** A destination for log lines. */
export interface LogOutput {
  /** Never blocks and never throws. While the destination takes nothing, lines are queued, and the oldest are dropped. */
  write(line: string): void
  /** Resolves when the queue is empty, or the destination would block. */
  flush(): Promise<void>
}

export interface LogOutputDeps {
  readonly clock: Clock
  /** Called with the number of lines that were dropped, once the destination takes lines again. It may log. */
  readonly onDropped?: ((count: number) => void) | undefined
}

/** An open file, pipe, socket or terminal. */
export interface LogTarget {
  readonly fd: number
  /** Called before a write to a regular file, and may change `fd`. Resolves to how many bytes fit. Must not reject. */
  makeRoom?(bytes: number): Promise<number>
  onWritten?(bytes: number): void
}

const maxQueuedBytes = MiB(1)
const retryIntervalMs = 50
/** At exit, a reader gets this long to take the queued lines. */
const maxExitWaitMs = 1000

/** A pipe that nobody reads must not keep the process alive. */
const backgroundClock = embeddedClock()
const writeAsync = promisify(write)
const wouldBlock = (error: unknown) => (error as NodeJS.ErrnoException).code === 'EAGAIN'
const sleepSync = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

/**
 * Writes lines in order, without ever waiting for the destination:
 * - A pipe, socket or terminal is written at once, in non-blocking mode. That does not depend on the thread pool, which
 *   a hung disk can occupy. On Windows, such a write can block.
 * - A regular file has no such mode, so it is written on the thread pool, one batch at a time.
 *
 * What is still queued when the process exits is written synchronously.
 */
export class QueuedOutput implements LogOutput {
  readonly #deps: LogOutputDeps
  readonly #target: LogTarget
  readonly #isFile: boolean
  #lines: Buffer[] = []
  #queuedBytes = 0
  #droppedCount = 0
  /** The bytes of the first line that have been written. Such a line is never dropped for lack of space. */
  #offset = 0
  /** Set while lines wait for a write in flight, or for a retry. */
  #draining: Promise<void> | undefined
  #isClosed = false

  constructor(deps: LogOutputDeps, target: LogTarget) {
    this.#deps = deps
    this.#target = target
    this.#isFile = isRegularFile(target.fd)
  }

  write(line: string): void {
    if (this.#isClosed) return
    const bytes = Buffer.from(line)
    this.#lines.push(bytes)
    this.#queuedBytes += bytes.length
    while (this.#queuedBytes > maxQueuedBytes && this.#lines.length > 2) {
      this.#queuedBytes -= this.#lines.splice(1, 1)[0]!.length
      this.#droppedCount++
    }
    if (this.#draining !== undefined) return
    if (!this.#isFile && this.#writeQueueSync()) this.#reportDropped()
    else if (this.#lines.length > 0) this.#draining = this.#drain()
  }

  async flush(): Promise<void> {
    while (this.#isFile && this.#draining !== undefined) await this.#draining
  }

  /** Flushes, and drops what remains. The target is no longer used afterwards. */
  async close(): Promise<void> {
    await this.flush()
    this.#isClosed = true
    this.#lines = []
  }

  async #drain(): Promise<void> {
    process.setMaxListeners(process.getMaxListeners() + 1).on('exit', this.#onExit)
    let isWritten = false
    do isWritten = await (this.#isFile ? this.#writeBatch() : this.#retry())
    while (this.#lines.length > 0)
    process.off('exit', this.#onExit).setMaxListeners(process.getMaxListeners() - 1)

    this.#draining = undefined
    if (isWritten) this.#reportDropped()
  }

  /** Resolves to false if the write has failed. */
  async #writeBatch(): Promise<boolean> {
    const target = this.#target
    let roomBytes = target.makeRoom === undefined ? Infinity : await target.makeRoom(this.#lines[0]!.length)
    const end = this.#lines.findIndex(({ length }) => {
      roomBytes -= length
      return roomBytes < 0
    })
    const batch = this.#lines.splice(0, end < 0 ? this.#lines.length : Math.max(1, end))
    const bytes = Buffer.concat(batch)
    this.#queuedBytes -= bytes.length

    const { bytesWritten } = await writeAsync(target.fd, bytes).catch(() => ({ bytesWritten: 0 }))
    target.onWritten?.(bytesWritten)
    if (bytesWritten < bytes.length) this.#droppedCount += batch.length
    return bytesWritten === bytes.length
  }

  async #retry(): Promise<boolean> {
    await sleep(backgroundClock, retryIntervalMs)
    return this.#writeQueueSync()
  }

  /** Returns true if all lines were written. One that fails for another reason than a full pipe is dropped. */
  #writeQueueSync(): boolean {
    const { fd } = this.#target
    let hasFailed = false
    for (let line = this.#lines[0]; line !== undefined; line = this.#lines[0]) {
      try {
        makeNonBlocking(fd)
        this.#offset += writeSync(fd, line, this.#offset)
        if (this.#offset < line.length) continue
      } catch (error) {
        if (wouldBlock(error)) return false
        hasFailed = true
        this.#droppedCount++
      }
      this.#lines.shift()
      this.#queuedBytes -= line.length
      this.#offset = 0
    }
    return !hasFailed
  }

  #reportDropped(): void {
    const count = this.#droppedCount
    this.#droppedCount = 0
    if (count > 0) this.#deps.onDropped?.(count)
  }

  readonly #onExit = (): void => {
    // This lets the write in flight finish first.
    if (this.#isFile) sleepSync(10)
    this.#reportDropped()
    for (let waitedMs = 0; !this.#writeQueueSync() && waitedMs < maxExitWaitMs; waitedMs++) {
      if (this.#lines.length === 0) return
      sleepSync(1)
    }
  }
}

/** Standard output or error counts as a stream if it cannot be examined, as is the case for a pipe under Wine. */
function isRegularFile(fd: number): boolean {
  try {
    return fstatSync(fd).isFile()
  } catch (error) {
    if (fd === 1 || fd === 2) return false
    throw error
  }
}

/**
 * Must precede each write to standard output or error: other processes share the mode, and starting a child process
 * resets it. Node has no public call for this.
 */
function makeNonBlocking(fd: number): void {
  if (process.platform === 'win32' || (fd !== 1 && fd !== 2)) return
  const stream = (fd === 1 ? process.stdout : process.stderr) as { _handle?: { setBlocking?(isOn: boolean): void } }
  stream._handle?.setBlocking?.(false)
}
