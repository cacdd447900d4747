import type { ByteQuota, Modify, Region, Timestamp } from '@stratakv/core'
import { decodeLock, MvccCorruptionError } from '@stratakv/mvcc'

/** What an entry of a map with a short string and a bigint takes in V8, besides the characters of the string. */
const entryBytes = 96

/**
 * The start timestamp of a transaction that may still change the locked key. `undefined` for other locks: a pessimistic lock reserves the key only,
 * and a `lock` changes nothing. Also `undefined` for bytes that are no lock: raw clients of API V1 may write anything into this column family.
 */
export function changeStartTs(record: Uint8Array): Timestamp | undefined {
  try {
    const { kind, startTs } = decodeLock(record)
    return kind === 'put' || kind === 'delete' ? startTs : undefined
  } catch (error) {
    if (error instanceof MvccCorruptionError) return undefined
    throw error
  }
}

/**
 * The locks in the data of one region that announce a change, with the start timestamps of their transactions. They are complete when a scan has
 * ended and `wrote` was told of every write since the scan began.
 */
export class RegionLocks {
  readonly #quota: ByteQuota
  readonly #startTs = new Map<string, Timestamp>()
  /** Keys that were written since the scan began. What the scan finds there is older. `undefined` when no scan runs. */
  #writtenSince: Set<string> | undefined = new Set()
  #takenBytes = 0
  /** `undefined`: has to be searched for. */
  #lowest: Timestamp | undefined
  #isForgotten = false
  #isClosed = false

  /** @param quota limits the locks of all regions together */
  constructor(quota: ByteQuota) {
    this.#quota = quota
  }

  /** True when the locks did not fit into the quota, or could not be read. The region has to be scanned again later. */
  get isForgotten(): boolean {
    return this.#isForgotten
  }

  get isComplete(): boolean {
    return this.#writtenSince === undefined && !this.#isClosed
  }

  get count(): number {
    return this.#startTs.size
  }

  startTimestamps(): ReadonlySet<Timestamp> {
    return new Set(this.#startTs.values())
  }

  /** The lowest start timestamp of a lock; `undefined` when there is no lock. */
  get lowest(): Timestamp | undefined {
    if (this.#startTs.size === 0) return undefined
    if (this.#lowest === undefined) {
      for (const startTs of this.#startTs.values()) {
        if (this.#lowest === undefined || startTs < this.#lowest) this.#lowest = startTs
      }
    }
    return this.#lowest
  }

  /** Returns false when the changes delete a range of locks. The region has to be scanned again then. */
  wrote(changes: readonly Modify[]): boolean {
    for (const change of changes) {
      if (change.cf !== 'lock' || this.#isClosed) continue
      if (change.type === 'delete-range') return false
      const name = nameOf(change.key)
      if (this.#writtenSince !== undefined && !this.#writtenSince.has(name)) {
        if (!this.#take(name)) continue
        this.#writtenSince.add(name)
      }
      const startTs = change.type === 'put' ? changeStartTs(change.value) : undefined
      if (startTs === undefined) this.#remove(name)
      else this.#add(name, startTs)
    }
    return true
  }

  /** A lock that the scan has found. Returns false when nobody needs the scan any more: the locks do not fit, or were closed. */
  scanned(key: Uint8Array, startTs: Timestamp): boolean {
    const name = nameOf(key)
    if (!this.#isClosed && !this.#writtenSince?.has(name)) this.#add(name, startTs)
    return !this.#isClosed
  }

  scanEnded(): void {
    for (const name of this.#writtenSince ?? []) this.#giveBack(name)
    this.#writtenSince = undefined
  }

  /** Forgets the locks outside of the region's range. To be called after a split. */
  keepWithin({ startKey, endKey }: Region): void {
    const start = nameOf(startKey)
    const end = nameOf(endKey)
    for (const name of this.#startTs.keys()) if (name < start || (end !== '' && name >= end)) this.#remove(name)
  }

  forget(): void {
    this.#isForgotten = true
    this.close()
  }

  /** Gives the memory back. Later changes are ignored. */
  close(): void {
    this.#isClosed = true
    this.#startTs.clear()
    this.#writtenSince = undefined
    this.#quota.giveBack(this.#takenBytes)
    this.#takenBytes = 0
  }

  #add(name: string, startTs: Timestamp): void {
    const before = this.#startTs.get(name)
    if (before === undefined && !this.#take(name)) return
    this.#startTs.set(name, startTs)
    if (before !== undefined && before === this.#lowest) this.#lowest = undefined
    if (this.#startTs.size === 1 || (this.#lowest !== undefined && startTs < this.#lowest)) this.#lowest = startTs
  }

  #remove(name: string): void {
    const startTs = this.#startTs.get(name)
    if (startTs === undefined) return
    this.#startTs.delete(name)
    this.#giveBack(name)
    if (startTs === this.#lowest) this.#lowest = undefined
  }

  #take(name: string): boolean {
    const bytes = name.length + entryBytes
    if (this.#quota.tryTake(bytes)) {
      this.#takenBytes += bytes
      return true
    }
    this.forget()
    return false
  }

  #giveBack(name: string): void {
    const bytes = name.length + entryBytes
    this.#takenBytes -= bytes
    this.#quota.giveBack(bytes)
  }
}

/** One character for each byte, so names sort as their keys do. */
function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')
}
