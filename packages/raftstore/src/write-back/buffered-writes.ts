import { type ColumnFamily, columnFamilies, compareBytes, equalBytes, type KeyChange, KiB } from '@stratakv/core'

/** One version of a key. */
export interface BufferedWrite {
  readonly key: Uint8Array
  /** `undefined` for a delete. */
  readonly value: Uint8Array | undefined
  readonly sequence: number
  readonly older: BufferedWrite | undefined
}

interface BufferedKey {
  readonly key: Uint8Array
  readonly hash: number
  /** True if the engine is known not to have the key, so that a delete need not be flushed. */
  readonly isNew: boolean
  /** Another key with the same hash. */
  readonly next: BufferedKey | undefined
  newest: BufferedWrite | undefined
}

export type SortedWrites = readonly Readonly<BufferedKey>[]

/** The buffered keys of one column family. Keys are never removed, and are sorted only when an iterator needs them. */
export class WriteTable {
  readonly keys: BufferedKey[] = []
  readonly #byHash = new Map<number, BufferedKey>()
  readonly #sorted: BufferedKey[] = []

  find(key: Uint8Array, hash = hashBytes(key)): BufferedKey | undefined {
    let found = this.#byHash.get(hash)
    while (found !== undefined && !equalBytes(found.key, key)) found = found.next
    return found
  }

  insert(key: Uint8Array, hash: number, isNew: boolean): BufferedKey {
    const inserted = { key, hash, isNew, next: this.#byHash.get(hash), newest: undefined }
    this.#byHash.set(hash, inserted)
    this.keys.push(inserted)
    return inserted
  }

  /** Later calls insert keys into the same array. */
  sorted(): SortedWrites {
    const sorted = this.#sorted
    while (sorted.length < this.keys.length) {
      const next = this.keys[sorted.length]!
      sorted.splice(lowerBound(sorted, next.key), 0, next)
    }
    return sorted
  }
}

const slabBytes = KiB(64)
/** The heap size of a buffered key or version: an object and a typed array. */
const objectBytes = 160

/** The writes that are not in the engine yet, with the older versions that snapshots may need. */
export class BufferedWrites {
  #tables = mapColumnFamilies(() => new WriteTable())
  #slab = new ArrayBuffer(0)
  #slabOffset = 0
  #sequence = 0
  #flushedSequence = 0

  /** The sequence number of the last batch. */
  get sequence(): number {
    return this.#sequence
  }

  get flushedSequence(): number {
    return this.#flushedSequence
  }

  /** Later batches may be added to the result, but a flush does not change it. */
  get tables(): Readonly<Record<ColumnFamily, WriteTable>> {
    return this.#tables
  }

  /** Walks the buffer, which has at most a few thousand changes. */
  measureBytes(): number {
    let bytes = 0
    for (const cf of columnFamilies)
      for (const { key, newest } of this.#tables[cf].keys) {
        bytes += objectBytes + key.length
        for (let write = newest; write !== undefined; write = write.older)
          bytes += objectBytes + (write.value?.length ?? 0)
      }
    return bytes
  }

  /** Copies a batch. */
  add(batch: readonly KeyChange[]): void {
    const sequence = ++this.#sequence
    for (const change of batch) {
      const table = this.#tables[change.cf]
      const hash = hashBytes(change.key)
      const isInsert = change.type === 'put' && change.isInsert === true
      const buffered = table.find(change.key, hash) ?? table.insert(this.#copy(change.key), hash, isInsert)
      const value = change.type === 'put' ? this.#copy(change.value) : undefined
      buffered.newest = { key: buffered.key, value, sequence, older: buffered.newest }
    }
  }

  /** Returns one batch with the same effect as all buffered batches. */
  toBatch(): KeyChange[] {
    const batch: KeyChange[] = []
    for (const cf of columnFamilies)
      for (const { key, newest, isNew } of this.#tables[cf].keys) {
        const { value } = newest!
        if (value !== undefined) batch.push({ type: 'put', cf, key, value })
        else if (!isNew) batch.push({ type: 'delete', cf, key })
      }
    return batch
  }

  /** Drops the batches up to `flushedSequence`. */
  onFlushed(flushedSequence: number): void {
    this.#flushedSequence = flushedSequence
    this.#tables = mapColumnFamilies((cf) => {
      const kept = new WriteTable()
      for (const { key, hash, newest } of this.#tables[cf].keys) {
        const { value, sequence } = newest!
        // Only new snapshots read the new table, and they need no older versions. One of those may have been flushed.
        if (sequence > flushedSequence)
          kept.insert(key, hash, false).newest = { key, value, sequence, older: undefined }
      }
      return kept
    })
  }

  /** Copies into shared slabs, because an ArrayBuffer per key would cost more than the write. */
  #copy(bytes: Uint8Array): Uint8Array {
    if (bytes.length > slabBytes / 8) return new Uint8Array(bytes)
    if (this.#slabOffset + bytes.length > this.#slab.byteLength) {
      this.#slab = new ArrayBuffer(slabBytes)
      this.#slabOffset = 0
    }
    const copy = new Uint8Array(this.#slab, this.#slabOffset, bytes.length)
    this.#slabOffset += bytes.length
    copy.set(bytes)
    return copy
  }
}

function mapColumnFamilies<T>(create: (cf: ColumnFamily) => T): Record<ColumnFamily, T> {
  return { default: create('default'), lock: create('lock'), write: create('write'), raft: create('raft') }
}

/** The index of the first key >= `key`. */
export function lowerBound(table: SortedWrites, key: Uint8Array): number {
  let low = 0
  let high = table.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (compareBytes(table[middle]!.key, key) < 0) low = middle + 1
    else high = middle
  }
  return low
}

export function hasKeyAt(table: SortedWrites, index: number, key: Uint8Array): boolean {
  return index < table.length && compareBytes(table[index]!.key, key) === 0
}

/** The version that a snapshot with this sequence number sees, if any. */
export function visibleVersion(buffered: BufferedKey | undefined, sequence: number): BufferedWrite | undefined {
  let write = buffered?.newest
  while (write !== undefined && write.sequence > sequence) write = write.older
  return write
}

/** FNV-1a, cut to the range of V8's small integers. */
function hashBytes(bytes: Uint8Array): number {
  let hash = 0x811c9dc5
  for (let index = 0; index < bytes.length; index++) hash = Math.imul(hash ^ bytes[index]!, 0x01000193)
  return hash >>> 2
}
