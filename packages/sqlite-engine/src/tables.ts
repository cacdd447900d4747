import { type ColumnFamily, emptyBytes, type KeyChange, KiB, type Random, seededRandom } from '@stratakv/core'
import { createCorruptionError, EntryBatch, maxSlabEntryBytes, type ScanRequest, Slab } from '@stratakv/core/internal'
import type { Connection, Statement } from './connection.ts'

/*
 * `entry` has the current value of each key, and in `since` the number of the commit that wrote it. A snapshot is a
 * commit number, and skips newer rows. A row that is replaced or deleted while a snapshot can see it moves to `retired`.
 * So inserts, which are most of an MVCC store's writes, cost nothing extra.
 *
 * SQLite's own snapshots need a connection and a cache each, and while any is open the WAL can only grow.
 */
export const schema = `
  create table entry (key blob primary key, since integer, weight integer, value) without rowid;
  create index sample on entry (key, weight) where weight is not null;
  create table large_value (id integer primary key, bytes blob);
  create table retired (id integer primary key, key blob, since integer, until integer, value);
  create index retired_by_key on retired (key);
  create table last_commit (number integer);
  insert into last_commit values (0)`

/** The first byte of a stored key. Never renumber these. */
const prefixes: Readonly<Record<ColumnFamily, number>> = { default: 0, lock: 1, write: 2, raft: 3 }

/**
 * The value of a larger entry goes to `large_value`. SQLite moves the end of a row above 1,000 bytes to pages of its own,
 * and reads all of them to compare the key.
 */
const maxInlineBytes = 960
/** On average, one entry in this many bytes gets a `weight`. The sum of a range's weights estimates its size. */
const sampleIntervalBytes = KiB(128)
/** A range with fewer entries is measured exactly. */
const maxMeasuredCount = 256
/** The record header, the cell pointer and `since`. */
const rowOverheadBytes = 12
/** A commit removes this many more retired rows than it can add. */
const extraPruneCount = 256

const inRange = 'key >= ?1 and key < ?2 and since <= ?3'
const current = `select value, key from entry where ${inRange}`
const withRetired = `${current} union all select value, key from retired where ${inRange} and until > ?3`
const queries = {
  begin: 'begin',
  commit: 'commit',
  getCommit: 'select number from last_commit',
  setCommit: 'update last_commit set number = ?1',
  get: 'select value, since from entry where key = ?1 and since <= ?2',
  getRetired: 'select value from retired where key = ?1 and since <= ?2 and until > ?2',
  forward: `${current} order by key`,
  backward: `${current} order by key desc`,
  forwardWithRetired: `${withRetired} order by key`,
  backwardWithRetired: `${withRetired} order by key desc`,
  insert: 'insert or ignore into entry values (?1, ?2, ?3, ?4)',
  replace: 'insert or replace into entry values (?1, ?2, ?3, ?4)',
  delete: 'delete from entry where key = ?1',
  retire: 'insert or fail into retired select null, key, since, ?2, value from entry where key = ?1',
  oldestRetired: 'select value, until, id from retired order by id',
  prune: 'delete from retired where id <= ?1',
  getLarge: 'select bytes from large_value where id = ?1',
  insertLarge: 'insert into large_value values (null, ?1)',
  deleteLarge: 'delete from large_value where id = ?1',
  sampledSize: 'select total(weight) from entry indexed by sample where key >= ?1 and key < ?2 and weight is not null',
  measuredSize: `select count(*), total(length(key) + ${rowOverheadBytes} +
      iif(typeof(value) = 'blob', length(value), (select length(bytes) from large_value where id = value)))
    from (select key, value from entry where key >= ?1 and key < ?2 limit ${maxMeasuredCount})`,
  freePageCount: 'pragma freelist_count',
}

/** The data, as of any commit that is pinned. All calls are synchronous, and throw the errors of {@link Connection}. */
export class Tables {
  /** The number of the last commit. */
  commitNumber: number
  readonly #connection: Connection
  readonly #statements: Readonly<Record<keyof typeof queries, Statement>>
  readonly #random: Random
  readonly #slab = new Slab()
  /** Reference counts by commit number, in ascending order. */
  readonly #pins = new Map<number, number>()
  /** The last commit that has retired a row. Reads as of that commit or a later one need only `entry`. */
  readonly #lastRetiredAt: Record<ColumnFamily, number> = { default: 0, lock: 0, write: 0, raft: 0 }

  constructor(connection: Connection) {
    this.#connection = connection
    const prepared = Object.entries(queries).map(([name, sql]) => [name, connection.prepare(sql)])
    this.#statements = Object.fromEntries(prepared)
    this.commitNumber = this.#statements.getCommit.queryNumber()!
    this.#random = seededRandom(this.commitNumber >>> 0)
  }

  /** Keeps the current state readable until `unpin`, and returns its commit number. */
  pin(): number {
    this.#pins.set(this.commitNumber, (this.#pins.get(this.commitNumber) ?? 0) + 1)
    return this.commitNumber
  }

  unpin(commitNumber: number): void {
    const count = this.#pins.get(commitNumber)! - 1
    if (count === 0) this.#pins.delete(commitNumber)
    else this.#pins.set(commitNumber, count)
  }

  get(cf: ColumnFamily, key: Uint8Array, asOf: number): Uint8Array | undefined {
    const value = this.#getFrom(this.#statements.get, cf, key, asOf)
    return value !== undefined || asOf >= this.#lastRetiredAt[cf]
      ? value
      : this.#getFrom(this.#statements.getRetired, cf, key, asOf)
  }

  scan(request: ScanRequest, asOf: number): EntryBatch {
    const { forward, backward, forwardWithRetired, backwardWithRetired } = this.#statements
    if (asOf >= this.#lastRetiredAt[request.cf])
      return this.#scanFrom(request.isReverse ? backward : forward, request, asOf)
    return this.#scanFrom(request.isReverse ? backwardWithRetired : forwardWithRetired, request, asOf)
  }

  /** Scans forward over the entries that have not changed after commit `asOf`, which need not be pinned. */
  scanUnchanged(request: ScanRequest, asOf: number): EntryBatch {
    return this.#scanFrom(this.#statements.forward, request, asOf)
  }

  estimateBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): number {
    const { measuredSize, sampledSize } = this.#statements
    bindRange(measuredSize, cf, start, end).step()
    const [count, bytes] = [measuredSize.number(0), measuredSize.number(1)]
    measuredSize.reset()
    return count < maxMeasuredCount ? bytes : Math.max(bytes, bindRange(sampledSize, cf, start, end).queryNumber()!)
  }

  /** Applies all changes, or none if it throws. */
  commit(changes: readonly KeyChange[]): void {
    let newestPin = 0
    for (const pin of this.#pins.keys()) newestPin = pin
    this.#transact(() => {
      this.#prune(changes.length + extraPruneCount)
      for (const change of changes) {
        const { cf, key } = change
        if (change.type === 'put') this.#put(cf, key, change.value, newestPin)
        else if (this.#retire(cf, key, newestPin)) this.#statements.delete.bindBytes(1, key, prefixes[cf]).step()
      }
    })
  }

  /** Moves a few pages so that the next checkpoint can shrink the file. Returns false if there was nothing left to free. */
  vacuumStep(maxPageCount: number): boolean {
    return this.#transact(() => {
      const hasPruned = this.#prune(extraPruneCount)
      const hasFreePages = this.#statements.freePageCount.queryNumber()! > 0
      this.#connection.execute(`pragma incremental_vacuum(${maxPageCount})`)
      return hasPruned || hasFreePages
    })
  }

  #transact<T>(body: () => T): T {
    const { begin, setCommit, commit } = this.#statements
    try {
      begin.step()
      const result = body()
      setCommit.bindNumber(1, this.commitNumber + 1).step()
      commit.step()
      this.commitNumber++
      return result
    } catch (error) {
      this.#connection.rollBack()
      throw error
    }
  }

  #put(cf: ColumnFamily, key: Uint8Array, value: Uint8Array, newestPin: number): void {
    const { insert, replace, insertLarge } = this.#statements
    const sizeBytes = key.length + value.length + rowOverheadBytes
    const isSampled = this.#random.uint32() % sampleIntervalBytes < sizeBytes
    const isLarge = sizeBytes > maxInlineBytes
    if (isLarge) insertLarge.bindBytes(1, value).step()
    const id = isLarge ? this.#connection.lastRowId : undefined
    const run = (statement: Statement) => {
      statement.bindBytes(1, key, prefixes[cf]).bindNumber(2, this.commitNumber + 1)
      statement.bindNumber(3, isSampled ? Math.max(sizeBytes, sampleIntervalBytes) : undefined)
      if (isLarge) statement.bindNumber(4, id).step()
      else statement.bindBytes(4, value).step()
    }
    run(insert)
    if (this.#connection.changeCount > 0) return
    this.#retire(cf, key, newestPin)
    run(replace)
  }

  /** Keeps the key's value for the snapshots that see it, or else frees it. Returns false if there is none. */
  #retire(cf: ColumnFamily, key: Uint8Array, newestPin: number): boolean {
    const { get, retire, deleteLarge } = this.#statements
    const number = this.commitNumber + 1
    if (!get.bindBytes(1, key, prefixes[cf]).bindNumber(2, number).step()) return false
    const id = get.isBlob(0) ? undefined : get.number(0)
    const since = get.number(1)
    get.reset()
    if (since <= newestPin) {
      retire.bindBytes(1, key, prefixes[cf]).bindNumber(2, number).step()
      this.#lastRetiredAt[cf] = number
    } else if (id !== undefined) deleteLarge.bindNumber(1, id).step()
    return true
  }

  /** Removes retired rows that no snapshot sees, including those of earlier processes. Returns false if there are none. */
  #prune(maxCount: number): boolean {
    const { oldestRetired, prune, deleteLarge } = this.#statements
    const [oldestPin = this.commitNumber] = this.#pins.keys()
    const largeIds: number[] = []
    let lastId: number | undefined
    for (let count = 0; count < maxCount && oldestRetired.step() && oldestRetired.number(1) <= oldestPin; count++) {
      if (!oldestRetired.isBlob(0)) largeIds.push(oldestRetired.number(0))
      lastId = oldestRetired.number(2)
    }
    oldestRetired.reset()
    for (const id of largeIds) deleteLarge.bindNumber(1, id).step()
    if (lastId !== undefined) prune.bindNumber(1, lastId).step()
    return lastId !== undefined
  }

  #getFrom(query: Statement, cf: ColumnFamily, key: Uint8Array, asOf: number): Uint8Array | undefined {
    if (!query.bindBytes(1, key, prefixes[cf]).bindNumber(2, asOf).step()) return undefined
    try {
      const value = this.#valueOf(query)
      if (value.length > maxSlabEntryBytes) return new Uint8Array(value)
      const slab = this.#slab
      slab.reserve(value.length, slab.usedBytes)
      slab.append(value)
      return new Uint8Array(slab.buffer, slab.usedBytes - value.length, value.length)
    } finally {
      this.#finish(query)
    }
  }

  #scanFrom(
    query: Statement,
    { cf, lower, upper, keysOnly, maxCount, maxBytes }: ScanRequest,
    asOf: number,
  ): EntryBatch {
    bindRange(query, cf, lower, upper).bindNumber(3, asOf)
    const slab = this.#slab
    const batch = new EntryBatch()
    batch.offsets.push(slab.usedBytes)
    try {
      for (; batch.count < maxCount && batch.bytes < maxBytes; batch.count++) {
        batch.isComplete = !query.step()
        if (batch.isComplete) break
        batch.appendCopy(slab, query.blob(1, 1))
        batch.appendCopy(slab, keysOnly ? emptyBytes : this.#valueOf(query))
      }
    } finally {
      this.#finish(query)
    }
    batch.buffer = slab.buffer
    return batch
  }

  /** Returns a view of the value in the query's first column, as {@link Statement.blob} does. Call `#finish` afterwards. */
  #valueOf(query: Statement): Uint8Array {
    if (query.isBlob(0)) return query.blob(0)
    const { getLarge } = this.#statements
    getLarge.reset()
    if (getLarge.bindNumber(1, query.number(0)).step()) return getLarge.blob(0)
    throw createCorruptionError(this.#connection.files.database.path, `large value ${query.number(0)} is missing`)
  }

  #finish(query: Statement): void {
    this.#statements.getLarge.reset()
    query.reset()
  }
}

/** An empty `end` is the start of the next column family. */
function bindRange(query: Statement, cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Statement {
  return query.bindBytes(1, start, prefixes[cf]).bindBytes(2, end, prefixes[cf] + (end.length === 0 ? 1 : 0))
}
