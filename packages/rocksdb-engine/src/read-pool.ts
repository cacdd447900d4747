import fs from 'node:fs'
import { Worker } from 'node:worker_threads'
import type { ColumnFamily, Logger } from '@stratakv/core'
import { queueMicrotask } from '@stratakv/core/internal'
import {
  type BlockedTimer,
  openBlockedTimer,
  type PrefetchRequest,
  type ReadCost,
  runReadPoolThread,
  type ThreadData,
} from './read-pool-thread.ts'

/** The time that a read may take without counting as slow. Reads from the OS page cache take about a tenth of it. */
const lookupAllowanceMs = 0.1
const entryAllowanceMs = 0.005
const byteAllowanceMs = 0.005 / 1024
/** Reads go through the pool while they have exceeded their allowance by more than this in total. */
const maxInlineExcessMs = 10
/** Limits how long a slow phase is remembered: about a thousand fast reads. */
const maxExcessMs = 100
/** Requests that queue up are sent together, because waking a thread costs as much CPU as several reads. */
const maxRequestsPerMessage = 8

/** `__name` is a helper that esbuild's option `keepNames` inserts into functions. */
const threadSource = `const __name = (value) => value; (${runReadPoolThread})(require, ${openBlockedTimer})`

interface Task {
  readonly request: PrefetchRequest
  resolve(): void
}

interface Thread {
  readonly worker: Worker
  /** The tasks of the one message in flight. Empty while the thread is idle. */
  tasks: Task[]
  readonly exited: Promise<void>
  /** The resident size of its JavaScript heap, as last reported. */
  heapBytes: number
}

/**
 * Threads that wait for the disk so that the event loop does not have to.
 *
 * The binding has only blocking iterators, and does not let a thread use the snapshot of another. A pool thread
 * therefore only prefetches: it performs the read on the latest state, which loads the blocks into the block cache. The
 * event loop then repeats the read on its snapshot. The result never depends on the prefetch.
 *
 * That costs several times as much CPU as a read from the OS page cache, so the pool is used only while reads are slow.
 * That is decided for each column family, because the caches may hold all write records but few of the values.
 */
export class ReadPool {
  readonly #data: ThreadData
  readonly #logger: Logger
  #maxThreadCount: number
  readonly #threads = new Set<Thread>()
  readonly #queue: Task[] = []
  readonly #excessMs = new Map<ColumnFamily, number>()
  #timer: BlockedTimer | undefined
  /** True if `#timer` measures the current inline read. */
  #isSampled = false

  constructor(data: ThreadData, maxThreadCount: number, logger: Logger) {
    this.#data = data
    this.#maxThreadCount = maxThreadCount
    this.#logger = logger
  }

  /** True if recent reads were slow, so that the next one should be prefetched. */
  isNeeded(cf: ColumnFamily): boolean {
    return (this.#excessMs.get(cf) ?? 0) > maxInlineExcessMs && this.#maxThreadCount > 0
  }

  /**
   * Call before a read on the event loop. A read also takes long if the thread is preempted or collects garbage, and more
   * threads would make that worse. Measuring the blocked time needs a system call, so it starts after a slow read.
   */
  startInlineRead(cf: ColumnFamily): void {
    this.#isSampled = Boolean(this.#excessMs.get(cf)) && this.#maxThreadCount > 0
    if (!this.#isSampled) return
    this.#timer ??= openBlockedTimer(fs)
    this.#timer.start()
  }

  /** Accounts for the read announced by {@link startInlineRead}. One that was not sampled cannot enable the pool. */
  endInlineRead(cf: ColumnFamily, elapsedMs: number, entryCount: number, bytes: number): void {
    let diskMs = elapsedMs
    if (!this.#isSampled) diskMs = Math.min(elapsedMs, maxInlineExcessMs / 2)
    else if (elapsedMs > lookupAllowanceMs) diskMs = this.#timer!.blockedMs(elapsedMs)
    this.#record(cf, { elapsedMs: diskMs, lookupCount: 1, entryCount, bytes })
  }

  #record(cf: ColumnFamily, { elapsedMs, lookupCount, entryCount, bytes }: ReadCost): void {
    const excessMs =
      elapsedMs - lookupCount * lookupAllowanceMs - entryCount * entryAllowanceMs - bytes * byteAllowanceMs
    this.#excessMs.set(cf, Math.min(Math.max((this.#excessMs.get(cf) ?? 0) + excessMs, 0), maxExcessMs))
  }

  /** Never rejects. The queue is unbounded, because each reader has one batch of requests in flight. */
  prefetch(request: PrefetchRequest): Promise<void> {
    // `postMessage` would copy the whole buffer behind a view.
    const copy = (bytes: Uint8Array) => new Uint8Array(bytes)
    const copied =
      'keys' in request
        ? { cf: request.cf, keys: request.keys.map(copy) }
        : { ...request, lower: copy(request.lower), upper: copy(request.upper) }
    return new Promise((resolve) => {
      if (this.#queue.push({ request: copied, resolve }) === 1) queueMicrotask(() => this.#dispatch())
    })
  }

  /** Returns the heap size that the threads reported after the previous call, and requests a new report. */
  pollHeapBytes(): number {
    let bytes = 0
    for (const { worker, heapBytes } of this.#threads) {
      worker.postMessage('measure')
      bytes += heapBytes
    }
    return bytes
  }

  /** Resolves when all threads have closed their handles of the database. */
  async close(): Promise<void> {
    this.#maxThreadCount = 0
    this.#dispatch()
    this.#timer?.close()
    this.#timer = undefined
    for (const { worker } of this.#threads) {
      worker.ref()
      worker.postMessage('close')
    }
    await Promise.all([...this.#threads].map(({ exited }) => exited))
  }

  /** Gives each idle thread its share of the queue. */
  #dispatch(): void {
    if (this.#maxThreadCount === 0) for (const { resolve } of this.#queue.splice(0)) resolve()
    const count = Math.min(maxRequestsPerMessage, Math.ceil(this.#queue.length / this.#maxThreadCount))
    while (this.#queue.length > 0) {
      let thread = [...this.#threads].find(({ tasks }) => tasks.length === 0)
      if (thread === undefined && this.#threads.size >= this.#maxThreadCount) return
      try {
        thread ??= this.#startThread()
      } catch (error) {
        this.#onThreadFailure(error)
        this.#dispatch()
        return
      }
      thread.tasks = this.#queue.splice(0, count)
      thread.worker.ref()
      thread.worker.postMessage(thread.tasks.map(({ request }) => request))
    }
  }

  #onThreadFailure(error: unknown): void {
    this.#maxThreadCount = Math.max(0, this.#maxThreadCount - 1)
    this.#logger.warn('a read pool thread failed', { error: String(error), threadsLeft: this.#maxThreadCount })
  }

  #startThread(): Thread {
    const worker = new Worker(threadSource, {
      eval: true,
      execArgv: [],
      workerData: this.#data,
      name: 'read-pool',
      resourceLimits: { maxYoungGenerationSizeMb: 2 },
    })

    worker.on('message', (costs: readonly ReadCost[] | number) => {
      if (typeof costs === 'number') {
        thread.heapBytes = costs
        return
      }
      for (const [index, { request, resolve }] of thread.tasks.splice(0).entries()) {
        this.#record(request.cf, costs[index]!)
        resolve()
      }
      if (this.#maxThreadCount > 0) worker.unref()
      this.#dispatch()
    })

    worker.on('error', (error) => this.#onThreadFailure(error))
    const exited = new Promise<void>((resolve) => {
      worker.on('exit', () => {
        this.#threads.delete(thread)
        for (const task of thread.tasks) task.resolve()
        this.#dispatch()
        resolve()
      })
    })

    const thread: Thread = { worker, tasks: [], exited, heapBytes: 0 }
    this.#threads.add(thread)
    return thread
  }
}
