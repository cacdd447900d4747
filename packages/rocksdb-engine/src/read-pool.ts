import fs from 'node:fs'
import { Worker } from 'node:worker_threads'
import type { Logger } from '@stratakv/core'
import {
  type PrefetchRequest,
  type ReadCost,
  runQueueWaitMs,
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

/** `__name` is a helper that esbuild's option `keepNames` inserts into functions. */
const threadSource = `const __name = (value) => value; (${runReadPoolThread})(require, ${runQueueWaitMs})`

interface Thread {
  readonly worker: Worker
  /** Resolves the requests in flight, oldest first. */
  readonly waiters: (() => void)[]
  readonly exited: Promise<void>
}

/**
 * Threads that wait for the disk so that the event loop does not have to.
 *
 * The binding has only blocking iterators, and does not let a thread use the snapshot of another. A pool thread
 * therefore only prefetches: it performs the read on the latest state, which loads the blocks into the block cache. The
 * event loop then repeats the read on its snapshot. The result never depends on the prefetch.
 *
 * That costs several times as much CPU as a read from the OS page cache, so the pool is used only while reads are slow.
 */
export class ReadPool {
  readonly #data: ThreadData
  readonly #logger: Logger
  #maxThreadCount: number
  readonly #threads = new Set<Thread>()
  #excessMs = 0
  /** The run queue wait when the inline read started, if it was sampled. */
  #waitedMs: number | undefined

  constructor(data: ThreadData, maxThreadCount: number, logger: Logger) {
    this.#data = data
    this.#maxThreadCount = maxThreadCount
    this.#logger = logger
  }

  /** True if recent reads were slow, so that the next one should be prefetched. */
  get isNeeded(): boolean {
    return this.#excessMs > maxInlineExcessMs && this.#maxThreadCount > 0
  }

  /**
   * Call before a read on the event loop. On a busy machine a read also takes long if the thread is preempted, and more
   * threads would make that worse. Sampling the run queue wait costs as much as a read, so it starts after a slow read.
   */
  startInlineRead(): void {
    this.#waitedMs = this.#excessMs > 0 ? runQueueWaitMs(fs) : undefined
  }

  /** Accounts for the read announced by {@link startInlineRead}. One that was not sampled cannot enable the pool. */
  endInlineRead(elapsedMs: number, entryCount: number, bytes: number): void {
    let diskMs = elapsedMs
    if (this.#waitedMs === undefined) diskMs = Math.min(elapsedMs, maxInlineExcessMs / 2)
    else if (elapsedMs > lookupAllowanceMs) diskMs -= runQueueWaitMs(fs) - this.#waitedMs
    this.#record({ elapsedMs: diskMs, lookupCount: 1, entryCount, bytes })
  }

  #record({ elapsedMs, lookupCount, entryCount, bytes }: ReadCost): void {
    const excessMs =
      elapsedMs - lookupCount * lookupAllowanceMs - entryCount * entryAllowanceMs - bytes * byteAllowanceMs
    this.#excessMs = Math.min(Math.max(this.#excessMs + excessMs, 0), maxExcessMs)
  }

  /** Never rejects. The queue is unbounded, because each reader has one batch of requests in flight. */
  prefetch(request: PrefetchRequest): Promise<void> {
    if (this.#maxThreadCount === 0) return Promise.resolve()
    const { worker, waiters } = this.#leastLoadedThread()
    if (waiters.length === 0) worker.ref()
    // `postMessage` would copy the whole buffer behind a view.
    const copy = (bytes: Uint8Array) => new Uint8Array(bytes)
    worker.postMessage(
      'keys' in request
        ? { cf: request.cf, keys: request.keys.map(copy) }
        : { ...request, lower: copy(request.lower), upper: copy(request.upper) },
    )
    return new Promise((resolve) => waiters.push(resolve))
  }

  /** Resolves when all threads have closed their handles of the database. */
  async close(): Promise<void> {
    this.#maxThreadCount = 0
    for (const { worker } of this.#threads) {
      worker.ref()
      worker.postMessage('close')
    }
    await Promise.all([...this.#threads].map(({ exited }) => exited))
  }

  #leastLoadedThread(): Thread {
    let best: Thread | undefined
    for (const thread of this.#threads) if (!best || thread.waiters.length < best.waiters.length) best = thread
    if (best && (best.waiters.length === 0 || this.#threads.size >= this.#maxThreadCount)) return best
    const worker = new Worker(threadSource, {
      eval: true,
      execArgv: [],
      workerData: this.#data,
      name: 'read-pool',
      resourceLimits: { maxYoungGenerationSizeMb: 2 },
    })
    const waiters: Thread['waiters'] = []
    worker.on('message', (cost: ReadCost) => {
      this.#record(cost)
      waiters.shift()!()
      if (waiters.length === 0 && this.#maxThreadCount > 0) worker.unref()
    })
    worker.on('error', (error) => {
      this.#maxThreadCount = Math.max(0, this.#maxThreadCount - 1)
      this.#logger.warn('a read pool thread failed', { error: String(error), threadsLeft: this.#maxThreadCount })
    })
    const exited = new Promise<void>((resolve) => {
      worker.on('exit', () => {
        this.#threads.delete(thread)
        for (const waiter of waiters.splice(0)) waiter()
        resolve()
      })
    })
    const thread = { worker, waiters, exited }
    this.#threads.add(thread)
    return thread
  }
}
