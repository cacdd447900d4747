import { apiVersionNamed, keyModeOf } from '@stratakv/api-v2'
import {
  type ApiVersionName,
  compareBytes,
  type EngineIterator,
  type KvEngine,
  keyInRange,
  type Region,
} from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import {
  appendTs,
  decodeKey,
  decodeLock,
  decodeWrite,
  encodeKey,
  keyOf,
  type Lock,
  MvccCorruptionError,
  tsOf,
} from '@stratakv/mvcc'
import { dataKey, dataMaxKey, dataMinKey, originKey } from '@stratakv/raftstore'
import type { Finding, FindingList } from './finding.ts'

/** Number of records that were checked. */
export interface RecordCounts {
  readonly locks: number
  readonly writes: number
  /** Entries of the default column family: large values, and raw keys. */
  readonly values: number
}

/** An entry of a column family, with its key split into user key and timestamp. */
interface Entry<T> {
  /** Encoded key, without the timestamp. */
  readonly key: Uint8Array
  readonly ts: bigint
  readonly record: T
}

/** Number of records between progress reports. */
const progressInterval = 10_000

/**
 * Scans the three column families in lockstep, one user key at a time, and checks that each key's records are
 * consistent. It holds only one key's versions in memory.
 */
export class MvccRecordChecker {
  readonly #engine: KvEngine
  readonly #apiVersion: ApiVersionName
  readonly #regions: readonly Region[]
  readonly #findings: FindingList
  readonly #onProgress: (recordCount: number) => void
  #lockCount = 0
  #writeCount = 0
  #valueCount = 0
  #orphanCount = 0

  constructor(
    engine: KvEngine,
    { apiVersion, regions }: { readonly apiVersion: ApiVersionName; readonly regions: readonly Region[] },
    findings: FindingList,
    onProgress: (recordCount: number) => void,
  ) {
    this.#engine = engine
    this.#apiVersion = apiVersion
    this.#regions = regions
    this.#findings = findings
    this.#onProgress = onProgress
  }

  async run(): Promise<RecordCounts> {
    const locks = this.#scan('lock', (key, value) => ({ key, ts: 0n, record: decodeLock(value) }))
    const writes = this.#scan('write', (key, value) => ({ ...splitVersionedKey(key), record: decodeWrite(value) }))
    const hasRawVersions = apiVersionNamed(this.#apiVersion).rawVersions !== undefined
    // With API V2, RawKV keys also end in a timestamp, like the keys of transactional values. Skip them, because they
    // have no lock or write records.
    const values = this.#scan('default', (key) =>
      hasRawVersions && keyModeOf(key) === 'raw' ? undefined : valueEntry(key),
    )

    let [lock, write, value] = [await locks.next(), await writes.next(), await values.next()]
    for (;;) {
      const key = minKey([lock.value?.key, write.value?.key, value.value?.key])
      if (key === undefined) break

      const heldLock = hasKey(lock.value, key) ? lock.value.record : undefined
      if (heldLock !== undefined) {
        await this.#checkPrimary(key, heldLock)
        lock = await locks.next()
      }

      /**
       * Maps the `start_ts` of each value that must exist in the default CF to the kind of record that refers to it.
       */
      const expectedValues = new Map<bigint, string>()
      if (heldLock?.kind === 'put' && heldLock.shortValue === undefined) expectedValues.set(heldLock.startTs, 'lock')
      const startTimestamps = new Set(
        heldLock === undefined || heldLock.kind === 'pessimistic' ? [] : [heldLock.startTs],
      )
      for (; hasKey(write.value, key); write = await writes.next()) {
        const { record } = write.value
        if (startTimestamps.has(record.startTs)) this.#findings.add(duplicateRecordFinding(key, record.startTs))
        startTimestamps.add(record.startTs)
        if (record.kind === 'put' && record.shortValue === undefined) expectedValues.set(record.startTs, 'write record')
      }

      for (; hasKey(value.value, key); value = await values.next()) {
        if (!expectedValues.delete(value.value.ts)) this.#orphanCount++
      }

      // A crash can interrupt the deletion of a removed replica, or the application of a snapshot, between two column
      // families. Such keys are in none of the store's regions, and the next start deletes or replaces them.
      if (expectedValues.size > 0 && !this.#regions.some(({ startKey, endKey }) => keyInRange(key, startKey, endKey)))
        continue
      for (const [startTs, referrer] of expectedValues) this.#findings.add(missingValueFinding(key, startTs, referrer))
    }

    if (this.#orphanCount > 0) this.#findings.add(orphanedValuesFinding(this.#orphanCount))
    return { locks: this.#lockCount, writes: this.#writeCount, values: this.#valueCount }
  }

  /** Yields the entries of a column family. Entries that cannot be decoded are skipped and reported as findings. */
  async *#scan<T>(
    cf: 'lock' | 'write' | 'default',
    decode: (key: Uint8Array, value: Uint8Array) => Entry<T> | undefined,
  ): AsyncGenerator<Entry<T>, undefined, void> {
    const cursor: EngineIterator = this.#engine.iterate(cf, { lowerBound: dataMinKey, upperBound: dataMaxKey })
    try {
      for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) {
        this.#count(cf)
        const key = originKey(cursor.key)
        try {
          // The default column family also has raw keys, which may be any bytes, so its keys are not checked.
          if (cf !== 'default') decodeKey(cf === 'lock' ? key : keyOf(key))
          const entry = decode(key, cursor.value)
          if (entry !== undefined) yield entry
        } catch (error) {
          if (!(error instanceof MvccCorruptionError)) throw error
          this.#findings.add(corruptedRecordFinding(cf, key, error))
        }
      }
    } finally {
      cursor.close()
    }
    return undefined
  }

  #count(cf: 'lock' | 'write' | 'default'): void {
    if (cf === 'lock') this.#lockCount++
    else if (cf === 'write') this.#writeCount++
    else this.#valueCount++
    const total = this.#lockCount + this.#writeCount + this.#valueCount
    if (total % progressInterval === 0) this.#onProgress(total)
  }

  /** Reports a lock whose primary key has no record of the transaction. The next reader rolls such a lock back. */
  async #checkPrimary(key: Uint8Array, lock: Lock): Promise<void> {
    const primary = encodeKey(lock.primary)
    if (compareBytes(primary, key) === 0) return
    const primaryLock = await this.#engine.get('lock', dataKey(primary))
    try {
      if (primaryLock !== undefined && decodeLock(primaryLock).startTs === lock.startTs) return
      if (await this.#hasWriteRecord(primary, lock.startTs)) return
    } catch (error) {
      // A corrupted record of the primary key is reported as a separate finding.
      if (error instanceof MvccCorruptionError) return
      throw error
    }
    this.#findings.add({
      severity: 'info',
      code: 'LOCK_WITHOUT_PRIMARY',
      location: locationOf('lock', key),
      detail: `primary key ${toHex(lock.primary)} has no lock or write record with start_ts ${lock.startTs}`,
      advice: 'no action needed: the next reader of the key rolls the lock back',
    })
  }

  async #hasWriteRecord(primary: Uint8Array, startTs: bigint): Promise<boolean> {
    // Versions are sorted newest first, and a transaction's write record is never older than its `start_ts`, so the
    // scan can stop at `startTs`.
    const cursor = this.#engine.iterate('write', {
      lowerBound: dataKey(primary),
      upperBound: dataKey(appendTs(primary, startTs > 0n ? startTs - 1n : 0n)),
    })
    try {
      for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) {
        if (decodeWrite(cursor.value).startTs === startTs) return true
      }
      return false
    } finally {
      cursor.close()
    }
  }
}

function splitVersionedKey(versionedKey: Uint8Array): { readonly key: Uint8Array; readonly ts: bigint } {
  return { key: keyOf(versionedKey), ts: tsOf(versionedKey) }
}

/**
 * Splits a default CF key into user key and timestamp. Returns `undefined` if the key does not have this form, in which
 * case it is a RawKV key and cannot be checked.
 */
function valueEntry(key: Uint8Array): Entry<undefined> | undefined {
  try {
    const parts = splitVersionedKey(key)
    decodeKey(parts.key)
    return { ...parts, record: undefined }
  } catch (error) {
    if (!(error instanceof MvccCorruptionError)) throw error
    return undefined
  }
}

function hasKey<T>(entry: Entry<T> | undefined, key: Uint8Array): entry is Entry<T> {
  return entry !== undefined && compareBytes(entry.key, key) === 0
}

function minKey(keys: readonly (Uint8Array | undefined)[]): Uint8Array | undefined {
  let smallest: Uint8Array | undefined
  for (const key of keys) {
    if (key !== undefined && (smallest === undefined || compareBytes(key, smallest) < 0)) smallest = key
  }
  return smallest
}

function locationOf(cf: string, key: Uint8Array): string {
  return `${cf} ${toHex(key)}`
}

const restoreAdvice =
  'copy the region from another replica, or restore the key from a backup; until then readers of the key get an error'

function corruptedRecordFinding(
  cf: 'lock' | 'write' | 'default',
  key: Uint8Array,
  error: MvccCorruptionError,
): Finding {
  const code = error.record === 'key' ? 'KEY_CORRUPTED' : cf === 'lock' ? 'LOCK_CORRUPTED' : 'WRITE_CORRUPTED'
  return { severity: 'error', code, location: locationOf(cf, key), detail: error.message, advice: restoreAdvice }
}

function duplicateRecordFinding(key: Uint8Array, startTs: bigint): Finding {
  return {
    severity: 'warning',
    code: 'TXN_RECORDED_TWICE',
    location: locationOf('write', key),
    detail: `the transaction with start_ts ${startTs} has a write record, and also a lock or another write record`,
    advice: 'write the key again: GC may remove its current value together with the older record',
  }
}

function missingValueFinding(key: Uint8Array, startTs: bigint, referrer: string): Finding {
  return {
    severity: 'error',
    code: 'VALUE_MISSING',
    location: locationOf('default', key),
    detail: `a ${referrer} refers to a value with start_ts ${startTs}, but this value is missing`,
    advice: restoreAdvice,
  }
}

function orphanedValuesFinding(count: number): Finding {
  return {
    severity: 'info',
    code: 'VALUE_ORPHANED',
    location: 'default',
    detail: `${count} entries look like values of transactions, but no lock or write record refers to them`,
    advice: 'no action needed: they may be raw keys that happen to have this form. If not, they only waste space',
  }
}
