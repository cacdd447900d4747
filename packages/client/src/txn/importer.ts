import { ClosedError, compareBytes, equalBytes, KiB, MiB, type PlacementDriver } from '@stratakv/core'
import { checkArgument, is, partitionPoint } from '@stratakv/core/internal'
import { encodeBytes } from '@stratakv/wasm'
import { type Bytes, bytesInputCheck } from '../bytes.ts'
import { CallAbortedError } from '../errors.ts'
import type { KeyValue } from '../raw-options.ts'
import { SortBuffer } from './sort-buffer.ts'
import type { TxnCallOptions, TxnEnv } from './txn-env.ts'

/** The memory, concurrency and progress callback of a bulk import. */
export interface ImportOptions extends TxnCallOptions {
  /** How much of the input is read and sorted before it is written, in bytes of memory. Default: 64 MiB. */
  readonly sortBufferBytes?: number | undefined
  /** The number of transactions in flight. Default: 4. */
  readonly concurrency?: number | undefined
  /** Called after each transaction with the number of input pairs that are committed, and their size in bytes. */
  readonly onProgress?: ((progress: { readonly count: number; readonly bytes: number }) => void) | undefined
  /**
   * Writes sorted pairs of one region, and resolves when they are committed. The calls for one sort buffer start in key
   * order. Default: one transaction that puts the pairs.
   */
  readonly commit?: ((pairs: readonly KeyValue[]) => Promise<unknown>) | undefined
}

type Pair = { readonly key: Bytes; readonly value: Bytes }
export type ImportInput = Iterable<Pair> | AsyncIterable<Pair>

export interface ImporterDeps extends Pick<TxnEnv, 'regions' | 'call'> {
  readonly placementDriver: Pick<PlacementDriver, 'stores' | 'splitAndScatterRegions'>
  /** Aborted when the client closes. */
  readonly closing: AbortSignal
  /** Converts an encoded key of the client to a region boundary. */
  toBoundary(key: Uint8Array): Uint8Array
}

export const validImportOptions = is.options<ImportOptions>({
  signal: is.abortSignal,
  sortBufferBytes: is.integer(1),
  concurrency: is.integer(1, 256),
  onProgress: is.function,
  commit: is.function,
})
export const iterableCheck = is.satisfying(
  'an iterable or an async iterable',
  (value) => typeof value === 'object' && value !== null && (Symbol.iterator in value || Symbol.asyncIterator in value),
)
const pairCheck = is.object<Pair>({ key: bytesInputCheck, value: bytesInputCheck })

/** Half the limits of one-phase commit, which leaves room for what `commit` may add. */
const maxBatchCount = 2048
const maxBatchBytes = KiB(512)
/** What a pair adds to the size of a region besides its bytes: the key's encoding, a timestamp and a write record. */
const storedOverheadBytes = 32
/** A region that is about to get more than this is split first. PD would merge smaller ones again. */
const splitBytes = MiB(20)
const locateKind = { name: 'txn_import', isWrite: false }

const toBytes = (input: Bytes) => (typeof input === 'string' ? Buffer.from(input) : input)

/** One call of `TikvClient.import`. */
export class Importer {
  readonly #deps: ImporterDeps
  readonly #options: ImportOptions & { readonly commit: NonNullable<ImportOptions['commit']> }
  #progress = { count: 0, bytes: 0 }

  constructor(deps: ImporterDeps, options: ImportOptions & { readonly commit: NonNullable<ImportOptions['commit']> }) {
    this.#deps = deps
    this.#options = options
  }

  async run(input: ImportInput): Promise<number> {
    const { signal } = this.#options
    const stop = AbortSignal.any(signal === undefined ? [this.#deps.closing] : [signal, this.#deps.closing])
    let onStop = () => {}
    const buffers = this.#read(input, stop)
    try {
      for (;;) {
        // The input may stay idle forever, so a stop does not wait for it.
        const { value: pairs } = await new Promise<IteratorResult<SortBuffer, void>>((resolve, reject) => {
          stop.removeEventListener('abort', onStop)
          onStop = () => reject(signal?.aborted ? new CallAbortedError(signal.reason) : new ClosedError('client'))
          if (stop.aborted) return onStop()
          stop.addEventListener('abort', onStop)
          buffers.next().then(resolve, reject)
        })
        if (!pairs) return this.#progress.count
        await this.#write(pairs)
      }
    } finally {
      stop.removeEventListener('abort', onStop)
      const closed = buffers.return().catch(() => {})
      if (!stop.aborted) await closed
    }
  }

  async *#read(input: ImportInput, stop: AbortSignal): AsyncGenerator<SortBuffer, void> {
    const { sortBufferBytes = MiB(64) } = this.#options
    let pairs = new SortBuffer()
    let count = 0
    for await (const pair of input) {
      if (stop.aborted) return
      checkArgument(`pairs[${count++}]`, pair, pairCheck)
      pairs.add(toBytes(pair.key), toBytes(pair.value))
      if (pairs.memoryBytes < sortBufferBytes) continue
      yield pairs
      pairs = new SortBuffer()
    }
    yield pairs
  }

  async #write(pairs: SortBuffer): Promise<void> {
    const { concurrency = 4, commit, onProgress } = this.#options
    pairs.sort()
    await this.#splitRegions(pairs)

    const inFlight = new Set<Promise<unknown>>()
    const failures: unknown[] = []
    const commitBatch = async (start: number, end: number) => {
      const lastOfEach: KeyValue[] = []
      let batchBytes = 0
      for (let index = start; index < end; index++) {
        const pair = pairs.pairAt(index)
        if (index + 1 === pairs.count || !equalBytes(pair.key, pairs.keyAt(index + 1))) lastOfEach.push(pair)
        batchBytes += pairs.bytesAt(index)
      }
      if (lastOfEach.length > 0) await commit(lastOfEach)
      this.#progress = { count: this.#progress.count + end - start, bytes: this.#progress.bytes + batchBytes }
      onProgress?.(this.#progress)
    }

    try {
      for (let start = 0, end = 0; start < pairs.count && failures.length === 0; start = end) {
        let bytes = pairs.bytesAt(start)
        for (end = start + 1; end < pairs.count && end - start < maxBatchCount; end++) {
          bytes += pairs.bytesAt(end)
          if (bytes > maxBatchBytes) break
        }
        end = await this.#endOfRegion(pairs, start, end)

        const done = commitBatch(start, end)
          .catch((error) => failures.push(error))
          .finally(() => inFlight.delete(done))
        inFlight.add(done)
        if (inFlight.size >= concurrency) await Promise.race(inFlight)
      }
    } finally {
      await Promise.all(inFlight)
    }

    if (failures.length > 0) throw failures[0]
  }

  /** Returns the index of the first pair before `end` that is not in the region of the pair at `start`, or else `end`. */
  async #endOfRegion(pairs: SortBuffer, start: number, end: number): Promise<number> {
    const { regions, call } = this.#deps
    const keyAt = (index: number) => encodeBytes(pairs.keyAt(index))
    const { endKey } = await call(locateKind, this.#options.signal, (scope) => regions.locate(scope, keyAt(start)))
    const isInRegion = (index: number) => endKey.length === 0 || compareBytes(keyAt(index), endKey) < 0
    const next = start + 1
    return next + partitionPoint(end - next, (offset) => isInRegion(next + offset))
  }

  /** Spreads the writes over the stores. With one store, more regions would only cost later transactions their 1PC. */
  async #splitRegions(pairs: SortBuffer): Promise<void> {
    const { placementDriver, toBoundary } = this.#deps
    const keys: Uint8Array[] = []
    for (let index = 0; index < pairs.count;) {
      const end = await this.#endOfRegion(pairs, index, pairs.count)
      for (let bytes = 0; index < end; index++) {
        bytes += storedOverheadBytes + pairs.bytesAt(index)
        if (bytes < splitBytes) continue
        keys.push(toBoundary(encodeBytes(pairs.keyAt(index))))
        bytes = 0
      }
    }
    if (keys.length === 0) return
    try {
      if ((await placementDriver.stores({ includeTombstones: false })).length > 1)
        await placementDriver.splitAndScatterRegions?.(keys)
    } catch {
      // The stores then split the regions as they grow, and PD balances them later.
    }
  }
}
