/**
 * An [abstract-level](https://github.com/Level/abstract-level) database, for libraries that are written for Level.
 *
 * @packageDocumentation
 */
import { checkArgument, is } from '@stratakv/core/internal'
import {
  AbstractChainedBatch,
  type AbstractDatabaseOptions,
  AbstractIterator,
  AbstractLevel,
  AbstractSnapshot,
} from 'abstract-level'
import { bytesCodec } from './codec.ts'
import type { Entry } from './layout.ts'
import type { Snapshot, Subspace } from './subspace.ts'

type LevelKey = readonly [Uint8Array]
type PendingSnapshot = Promise<Snapshot<Uint8Array, LevelKey>>
type Operation = { type: 'put'; key: Uint8Array; value: Uint8Array } | { type: 'del'; key: Uint8Array }

interface LevelReadOptions {
  readonly snapshot?: LevelSnapshot | undefined
}

interface RangeOptions extends LevelReadOptions {
  readonly gt?: Uint8Array
  readonly gte?: Uint8Array
  readonly lt?: Uint8Array
  readonly lte?: Uint8Array
  readonly reverse: boolean
  /** -1 means no limit. */
  readonly limit: number
  readonly keys?: boolean
  readonly values?: boolean
}

/** Keys per transaction of `clear`. */
const clearBatchSize = 256

const keyAfter = (key: Uint8Array) => Buffer.concat([key, Uint8Array.of(0)])

/** Copies Level's bounds to `[start, end)`. `gte` and `lte` take precedence, as abstract-level specifies. */
function toBounds({ gt, gte, lt, lte }: RangeOptions): { start: Uint8Array; end: Uint8Array | undefined } {
  const start = gte ? Buffer.from(gte) : gt ? keyAfter(gt) : new Uint8Array(0)
  return { start, end: lte ? keyAfter(lte) : lt && Buffer.from(lt) }
}

async function* scan(snapshot: PendingSnapshot, start: Uint8Array, end: Uint8Array | undefined, reverse: boolean) {
  // The empty string is the first element after all byte strings.
  yield* (await snapshot).list([], { start: [start], end: [end ?? ''], reverse })
}

class LevelSnapshot extends (AbstractSnapshot as unknown as new (options: object) => object) {
  readonly pending: PendingSnapshot

  constructor(options: object, pending: PendingSnapshot) {
    super(options)
    this.pending = pending
  }
}

/** Unlike abstract-level's default, it copies the bytes of each operation when that is added. */
class LevelChainedBatch extends (AbstractChainedBatch as unknown as new (db: object, options: object) => object) {
  readonly #db: Pick<KvLevel, '_batch'>
  readonly #operations: Operation[] = []

  constructor(db: Pick<KvLevel, '_batch'>) {
    super(db, { add: true })
    this.#db = db
  }

  _add(operation: Operation): void {
    const key = Buffer.from(operation.key)
    this.#operations.push(
      operation.type === 'put' ? { type: 'put', key, value: Buffer.from(operation.value) } : { type: 'del', key },
    )
  }

  _clear(): void {
    this.#operations.length = 0
  }

  _write(): Promise<void> {
    return this.#db._batch(this.#operations)
  }
}

class LevelIterator extends AbstractIterator<unknown, Uint8Array, Uint8Array> {
  readonly #snapshot: PendingSnapshot
  readonly #options: RangeOptions
  readonly #bounds: ReturnType<typeof toBounds>
  #entries: AsyncGenerator<Entry<Uint8Array, LevelKey>, void> | undefined

  constructor(db: unknown, options: RangeOptions, snapshot: PendingSnapshot) {
    super(db, options as object)
    this.#snapshot = snapshot
    this.#options = options
    this.#bounds = toBounds(options)
    this.#entries = scan(snapshot, this.#bounds.start, this.#bounds.end, options.reverse)
  }

  async _next(): Promise<[Uint8Array | undefined, Uint8Array | undefined] | undefined> {
    const entry = (await this.#entries?.next())?.value
    if (entry === undefined) return undefined
    return [this.#options.keys ? entry.key[0] : undefined, this.#options.values ? entry.value : undefined]
  }

  _seek(target: Uint8Array): void {
    const { start, end } = this.#bounds
    const isInRange = Buffer.compare(target, start) >= 0 && (end === undefined || Buffer.compare(target, end) < 0)
    if (!isInRange) this.#entries = undefined
    else if (this.#options.reverse) this.#entries = scan(this.#snapshot, start, keyAfter(target), true)
    else this.#entries = scan(this.#snapshot, Buffer.from(target), end, false)
  }
}

/**
 * Stores each Level key as the only element of a key in a subspace, which nothing else should use. Batches are atomic,
 * and every write is durable. Snapshots and iterators are readable for the GC life time (10 minutes by default). The
 * caller still owns the database: closing a `KvLevel` leaves it open.
 *
 * @example
 * ```ts
 * import { open } from '@stratakv/kv'
 * import { KvLevel } from '@stratakv/kv/level' // npm install abstract-level
 * import assert from 'node:assert/strict'
 *
 * const db = await open(':memory:')
 * const level = new KvLevel<string, number>(db.subspace(['level']), {
 *   valueEncoding: 'json',
 * })
 * await level.open()
 * await level.batch().put('a', 1).put('b', 2).write()
 * assert.deepEqual(await level.iterator({ gt: 'a' }).all(), [['b', 2]])
 * await level.close()
 * await db.close()
 * ```
 */
export class KvLevel<KDefault = string, VDefault = string> extends AbstractLevel<Uint8Array, KDefault, VDefault> {
  readonly #entries: Subspace<Uint8Array, LevelKey>

  constructor(subspace: Subspace, options?: AbstractDatabaseOptions<KDefault, VDefault>) {
    checkArgument('subspace', subspace, is.implementing('Subspace', 'transaction', 'subspace'))
    checkArgument('options', options, is.optional(is.record))
    const manifest = { encodings: { view: true }, permanence: true, seek: true, has: true, explicitSnapshots: true }
    super({ ...manifest, createIfMissing: false, errorIfExists: false }, options)
    this.#entries = subspace.subspace<Uint8Array, LevelKey>([], { codec: bytesCodec })
  }

  /** Takes the snapshot at once, so that it excludes the writes that follow this call. */
  #snapshotOf({ snapshot }: LevelReadOptions): PendingSnapshot {
    const pending = snapshot?.pending ?? this.#entries.snapshot()
    // The reads of this snapshot report a failure. There may be none.
    pending.catch(() => {})
    return pending
  }

  /** @internal */
  async _get(key: Uint8Array, options: LevelReadOptions): Promise<Uint8Array | undefined> {
    const copy = Buffer.from(key)
    return (await this.#snapshotOf(options)).get([copy])
  }

  /** @internal */
  async _getMany(keys: Uint8Array[], options: LevelReadOptions): Promise<(Uint8Array | undefined)[]> {
    const copies = keys.map((key): LevelKey => [Buffer.from(key)])
    return (await this.#snapshotOf(options)).getMany(copies)
  }

  /** @internal */
  async _has(key: Uint8Array, options: LevelReadOptions): Promise<boolean> {
    return (await this._get(key, options)) !== undefined
  }

  /** @internal */
  async _hasMany(keys: Uint8Array[], options: LevelReadOptions): Promise<boolean[]> {
    return (await this._getMany(keys, options)).map((value) => value !== undefined)
  }

  /** @internal */
  async _put(key: Uint8Array, value: Uint8Array): Promise<void> {
    await this.#entries.set([key], value)
  }

  /** @internal */
  _del(key: Uint8Array): Promise<void> {
    return this.#entries.delete([key])
  }

  /** @internal */
  _batch(operations: readonly Operation[]): Promise<void> {
    return this.#entries.writeBatch(
      operations.map((operation) =>
        operation.type === 'put' ? { key: [operation.key], value: operation.value } : { key: [operation.key] },
      ),
    )
  }

  /** @internal */
  _chainedBatch(): object {
    return new LevelChainedBatch(this)
  }

  /** @internal */
  async _clear(options: RangeOptions): Promise<void> {
    const { start, end } = toBounds(options)
    let remaining = options.limit < 0 ? Number.POSITIVE_INFINITY : options.limit
    await this.#entries.inOrder({ start: [start], end: [end ?? ''] }, async (transaction) => {
      const batch: LevelKey[] = []
      const deleteBatch = async () => {
        await transaction((tx) => {
          for (const key of batch) tx.delete(key)
        })
        batch.length = 0
      }
      for await (const { key } of scan(this.#snapshotOf(options), start, end, options.reverse)) {
        if (remaining-- === 0) break
        if (batch.push(key) === clearBatchSize) await deleteBatch()
      }
      await deleteBatch()
    })
  }

  /** @internal */
  _iterator(options: RangeOptions): object {
    return new LevelIterator(this, options, this.#snapshotOf(options))
  }

  /** @internal */
  _snapshot(options: object): object {
    return new LevelSnapshot(options, this.#snapshotOf({}))
  }
}
