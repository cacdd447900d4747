import { MiB } from '@stratakv/core'
import { fromHex, toHex } from '@stratakv/core/internal'
import { decodeEntry, type EntryJson, type EtcdKeyValue, entryJson } from './etcd-entry.ts'
import type { MetadataChange } from './metadata.ts'
import {
  encodeDecimal,
  encodeJson,
  isNonNegativeInteger,
  metadataKeys,
  type PersistedValues,
  parseDecimal,
} from './persisted-values.ts'

/** One change of a key. */
export interface EtcdEvent {
  readonly key: Uint8Array
  /** The entry after the change; `undefined` if the key was deleted. */
  readonly current: EtcdKeyValue | undefined
  /** The entry before the change; `undefined` if the key was created. */
  readonly previous: EtcdKeyValue | undefined
}

/** The history keeps at most this many revisions, and at most this many bytes of stored records. */
const maxRevisionCount = 1000
const maxHistoryBytes = MiB(16)
/**
 * A larger record is kept only in memory, so that any deletion fits in one metadata commit. The next leader then has no
 * history up to that revision.
 */
const maxStoredRecordBytes = MiB(4)

interface Revision {
  readonly events: readonly EtcdEvent[]
  readonly sizeBytes: number
}

/** A change that takes effect in two steps: commit `changes`, then call `apply`. */
export interface PreparedChange {
  readonly changes: readonly MetadataChange[]
  apply(): void
}

/**
 * The events of the newest revisions, for watches and for reads of old revisions. It is stored as an undo log: a record
 * has only the entries that its revision replaced, and the rest follows from the current entries.
 */
export class EtcdHistory {
  /** Consecutive revisions, oldest first. The last is the current revision. */
  readonly #revisions: Revision[] = []
  #revision: number
  #sizeBytes = 0
  /** The revision of the last Compact request. It is -1 before the first, as in etcd. */
  #requestedCompaction: number
  /** Stored records that are older than a gap. The next change deletes them. */
  #obsolete: number[]

  /** @param entries the current entries, by hex key */
  constructor(values: PersistedValues, entries: ReadonlyMap<string, EtcdKeyValue>) {
    this.#revision = values.safeInteger(metadataKeys.etcdRevision) ?? 1
    this.#requestedCompaction = values.safeInteger(metadataKeys.etcdCompactRevision) ?? -1
    const records = values.decodeAll(metadataKeys.etcdHistoryPrefix, decodeHistoryRecord)
    const state = new Map<string, EtcdKeyValue | undefined>(entries)
    // A gap is a record that was too large to store.
    while (records.at(-1)?.revision === this.#revision - this.#revisions.length) {
      const { replaced, sizeBytes } = records.pop()!
      const events = replaced.reverse().map(({ key, previous }): EtcdEvent => {
        const current = state.get(toHex(key))
        state.set(toHex(key), previous)
        return { key, current, previous }
      })
      this.#revisions.push({ events: events.reverse(), sizeBytes })
      this.#sizeBytes += sizeBytes
    }
    this.#revisions.reverse()
    this.#obsolete = records.map(({ revision }) => revision)
  }

  get revision(): number {
    return this.#revision
  }

  /** The oldest revision at which a watch can start; -1 if nothing was compacted. */
  get compactRevision(): number {
    // Revision 1 is the empty store, so a history that begins at 2 is complete.
    return Math.max(this.#requestedCompaction, this.#oldest > 2 ? this.#oldest : -1)
  }

  get #oldest(): number {
    return this.#revision - this.#revisions.length + 1
  }

  /** The events of a revision, in the order of the operations. Empty if the revision is not in the history. */
  eventsAt(revision: number): readonly EtcdEvent[] {
    return this.#revisions[revision - this.#oldest]?.events ?? []
  }

  /** The entries at `revision` of all keys that have changed since, by hex key. */
  undoTo(revision: number): Map<string, EtcdKeyValue | undefined> {
    const entries = new Map<string, EtcdKeyValue | undefined>()
    for (let later = revision + 1; later <= this.#revision; later++) {
      for (const { key, previous } of this.eventsAt(later)) {
        const hex = toHex(key)
        if (!entries.has(hex)) entries.set(hex, previous)
      }
    }
    return entries
  }

  /** Adds the next revision, and drops the oldest ones that exceed the limits. The newest is always kept. */
  prepareAppend(events: readonly EtcdEvent[]): PreparedChange {
    const revision = this.#revision + 1
    const json: RecordJson = events.map(({ key, previous }) => [toHex(key), previous ? entryJson(previous) : null])
    const sizeBytes = recordBytes(json)

    let dropCount = Math.max(0, this.#revisions.length + 1 - maxRevisionCount)
    let excessBytes = this.#sizeBytes + sizeBytes - maxHistoryBytes
    for (let index = 0; index < this.#revisions.length && excessBytes > 0; index++) {
      excessBytes -= this.#revisions[index]!.sizeBytes
      dropCount = Math.max(dropCount, index + 1)
    }
    const drop = this.#prepareDrop(dropCount)

    const record = sizeBytes > maxStoredRecordBytes ? undefined : encodeJson(json)
    return {
      changes: [
        ...drop.changes,
        { key: metadataKeys.etcdHistory(revision), value: record },
        { key: metadataKeys.etcdRevision, value: encodeDecimal(revision) },
      ],
      apply: () => {
        drop.apply()
        this.#revisions.push({ events, sizeBytes })
        this.#sizeBytes += sizeBytes
        this.#revision = revision
      },
    }
  }

  /** Drops the revisions before `revision`, which must not be in the future. */
  prepareCompaction(revision: number): PreparedChange {
    const drop = this.#prepareDrop(Math.max(0, revision - this.#oldest))
    return {
      changes: [...drop.changes, { key: metadataKeys.etcdCompactRevision, value: encodeDecimal(revision) }],
      apply: () => {
        drop.apply()
        this.#requestedCompaction = revision
      },
    }
  }

  #prepareDrop(count: number): PreparedChange {
    const dropped = [...this.#obsolete, ...Array.from({ length: count }, (_, index) => this.#oldest + index)]
    return {
      changes: dropped.map((revision) => ({ key: metadataKeys.etcdHistory(revision), value: undefined })),
      apply: () => {
        this.#obsolete = []
        for (const { sizeBytes } of this.#revisions.splice(0, count)) this.#sizeBytes -= sizeBytes
      },
    }
  }
}

type RecordJson = readonly (readonly [hexKey: string, previous: EntryJson | null])[]

/** An upper bound of the encoded size: the punctuation, revisions and lease of one event take at most 140 bytes. */
function recordBytes(json: RecordJson): number {
  return json.reduce((sum, [hexKey, previous]) => sum + hexKey.length + (previous?.value.length ?? 0) + 140, 0)
}

/** @throws TypeError, CORE_INVALID_HEX */
export function decodeHistoryRecord(json: RecordJson, keySuffix: string) {
  const revision = Number(parseDecimal(keySuffix))
  if (!isNonNegativeInteger(revision) || !Array.isArray(json)) throw new TypeError('not a valid history record')
  const replaced = json.map(([hexKey, previous]) => ({
    key: fromHex(hexKey),
    previous: previous === null ? undefined : decodeEntry(previous, hexKey),
  }))
  return { revision, replaced, sizeBytes: recordBytes(json) }
}
