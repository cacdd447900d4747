import { isPromise, type LogIndex, type RaftLogChange, type RaftLogEngine, type Term } from '@stratakv/core'
import { type Entry, type HardState, MemoryRaftStorage, type NumberedReady, type Snapshot } from '@stratakv/raft'
import { decodeEntry, encodeEntry } from '@stratakv/raft/wire'
import { decodeRecord, type MetadataChange } from '../metadata-format.ts'
import type { MemberApplyState } from './group-records.ts'
import { memberLogError } from './member-errors.ts'

/** The fixed region id under which the log is stored. A member's log engine holds no other log. */
const regionId = 1
const stateKey = new TextEncoder().encode('state')

interface LogPosition {
  readonly index: LogIndex
  readonly term: Term
}

/**
 * Entry count that triggers log compaction. Compaction aims to keep at most half this many entries. A member that needs
 * a compacted entry gets a snapshot instead.
 */
const maxEntries = 1000
/** Total entry size that triggers compaction. All entries are kept in memory. */
const maxEntryBytes = 32 * 1024 * 1024

/** Persisted as JSON next to the entries. */
interface LogState extends HardState {
  /** Position of the last compacted entry (the truncated state). */
  readonly base: LogPosition
  /** Index of the snapshot that is being applied to the metadata and the log; 0 if there is none. */
  readonly restoring: LogIndex
  /** A term in which this member was elected, usually the last such term. Version 0.2.0 does not update it. */
  readonly leaderTerm?: Term
}

const initialLogState: LogState = { term: 0, vote: 0, commit: 0, base: { index: 0, term: 0 }, restoring: 0 }

/** The in-memory log that Raft reads. It stores no snapshot: snapshots are taken from the state machine on demand. */
class OnDemandSnapshotStorage extends MemoryRaftStorage {
  readonly #takeSnapshot: () => Snapshot

  constructor(base: Snapshot, takeSnapshot: () => Snapshot) {
    super(base)
    this.#takeSnapshot = takeSnapshot
  }

  override snapshot(): Snapshot {
    return this.#takeSnapshot()
  }
}

/**
 * A member's Raft log, in a {@link RaftLogEngine} and in memory. It is short, because entries are compacted soon after
 * they are applied.
 *
 * The metadata file records its own applied index. The log and the metadata must be consistent at startup:
 * - An entry is durable in the log before it is applied, and is compacted only once it is durable in the metadata.
 * - A snapshot from the leader replaces both the log and the metadata. `restoring` is persisted first, so that a crash
 *   in between can be distinguished from a lost log.
 */
export class MemberRaftLog {
  readonly storage: MemoryRaftStorage
  readonly #engine: RaftLogEngine
  /** The last write to the engine. After one write has failed, all later writes are rejected. */
  #lastWrite: Promise<unknown> = Promise.resolve()
  /** The next batch, which is written when the write in flight completes. */
  #pendingBatch: { readonly changes: RaftLogChange[]; sync: boolean } | undefined
  #state: LogState
  /** Total size of the entries' data. Overwritten entries are counted until the next compaction. */
  #entryBytes: number

  private constructor(engine: RaftLogEngine, state: LogState, storage: MemoryRaftStorage) {
    this.#engine = engine
    this.#state = state
    this.storage = storage
    this.#entryBytes = dataBytes(this.#entriesFrom(state.base.index + 1))
  }

  /**
   * @param applyState the apply state stored in the metadata file
   * @param takeSnapshot returns a snapshot of the current state machine
   * @throws PD_MEMBER_LOG
   */
  static async open(
    engine: RaftLogEngine,
    applyState: MemberApplyState,
    takeSnapshot: () => Snapshot,
  ): Promise<MemberRaftLog> {
    const state = await readState(engine, applyState)
    const { base } = state
    const lastIndex = engine.lastIndex(regionId) ?? base.index
    if (applyState.index < base.index || applyState.index > lastIndex) {
      throw memberLogError(
        `the log has entries ${base.index + 1} to ${lastIndex}, but the applied index of the metadata is ${applyState.index}`,
      )
    }

    const storage = new OnDemandSnapshotStorage(
      { ...base, confState: applyState.confState, data: new Uint8Array(0) },
      takeSnapshot,
    )
    if (lastIndex > base.index) {
      const read = engine.entries(regionId, base.index + 1, lastIndex + 1)
      storage.append((isPromise(read) ? await read : read).map(decodeEntry))
    }
    if (storage.term(applyState.index) !== applyState.term) {
      throw memberLogError(
        `entry ${applyState.index} has term ${storage.term(applyState.index)}, but was applied with term ${applyState.term}`,
      )
    }

    const commit = Math.min(lastIndex, Math.max(state.commit, applyState.index))
    storage.setHardState({ term: Math.max(state.term, applyState.term), vote: state.vote, commit })
    return new MemberRaftLog(engine, state, storage)
  }

  /**
   * Replaces any existing log with an empty one that starts after the given position. Used by the member that creates a
   * group, which has not voted yet.
   */
  static async create(engine: RaftLogEngine, { index, term }: LogPosition): Promise<void> {
    const state: LogState = { ...initialLogState, term, commit: index, base: { index, term } }
    await engine.write([{ type: 'clean', regionId }, putState(state)], { sync: true })
  }

  /** True if this member was the leader in its current term. False if that is not known. */
  get hasLedInTerm(): boolean {
    return this.#state.leaderTerm === this.storage.initialState().hardState.term
  }

  /** Records this member's election with the next write. */
  onElected(term: Term): void {
    this.#state = { ...this.#state, leaderTerm: term }
  }

  /**
   * Writes the entries and hard state of a Ready. The in-memory log is updated immediately. Returns a promise that
   * resolves when the write is durable, or `undefined` if no sync is needed.
   */
  write({ entries, hardState, mustSync }: NumberedReady): Promise<unknown> | undefined {
    this.storage.append(entries)
    this.#entryBytes += dataBytes(entries)
    const { term, vote, commit } = hardState ?? this.#state
    this.#state = { ...this.#state, term, vote, commit }
    // A change of only the commit index needs no sync, and is stored with the next write.
    if (!mustSync) return undefined
    const changes: RaftLogChange[] = []
    const first = entries[0]
    if (first !== undefined) {
      changes.push({ type: 'append', regionId, firstIndex: first.index, entries: entries.map(encodeEntry) })
    }
    return this.#enqueue([...changes, putState(this.#state)], { sync: true })
  }

  /**
   * Replaces the log with a snapshot. Resolves when the replacement is durable.
   * @param replaceMetadata durably applies the snapshot to the metadata file
   */
  async restore(
    snapshot: Snapshot,
    hardState: HardState | undefined,
    replaceMetadata: () => Promise<void>,
  ): Promise<void> {
    const { index, term } = snapshot
    this.storage.applySnapshot(snapshot)
    this.#entryBytes = 0
    const { commit } = this.#state
    this.#state = { ...this.#state, ...hardState, commit, restoring: index }
    await this.#enqueue([putState(this.#state)], { sync: true })
    // After a crash here, the member restarts with its old metadata and its old log.
    await replaceMetadata()
    // After a crash here, `open` empties the log.
    this.#state = stateAfterRestore(this.#state, { index, term })
    await this.#enqueue([{ type: 'clean', regionId }, putState(this.#state)], { sync: true })
  }

  /**
   * Compacts the log if it exceeds `maxEntries` or `maxEntryBytes`.
   * @param appliedIndex index of the last entry that is durably applied to the metadata file
   */
  async maybeCompact(appliedIndex: LogIndex): Promise<void> {
    const { base } = this.#state
    const entryCount = this.storage.lastIndex() - base.index
    if (entryCount <= maxEntries && this.#entryBytes <= maxEntryBytes) return
    let keptBytes = 0
    let keptCount = 0
    for (const { data } of [...this.#entriesFrom(base.index + 1)].reverse()) {
      keptBytes += data.length
      if (keptBytes > maxEntryBytes / 2 || keptCount >= maxEntries / 2) break
      keptCount++
    }
    await this.compact(Math.min(appliedIndex, this.storage.lastIndex() - keptCount))
  }

  /**
   * Drops the entries up to `index`, which must be durable in the metadata file. Does nothing if they are already
   * compacted.
   */
  async compact(index: LogIndex): Promise<void> {
    if (index <= this.#state.base.index) return
    const term = this.storage.term(index)
    this.storage.compact(index)
    this.#entryBytes = dataBytes(this.#entriesFrom(index + 1))
    this.#state = { ...this.#state, base: { index, term } }
    await this.#enqueue([{ type: 'compact', regionId, index: index + 1 }, putState(this.#state)], { sync: false })
  }

  /** Purges log files. Resolves to true if this log must be compacted before more space can be freed. */
  async purge(): Promise<boolean> {
    return (await this.#engine.purge()).length > 0
  }

  /**
   * Queues a write behind the write in flight, and rejects it if an earlier write has failed. The engine itself would
   * accept writes after a failed one, which would leave a gap in the log.
   */
  #enqueue(changes: readonly RaftLogChange[], { sync }: { readonly sync: boolean }): Promise<unknown> {
    if (this.#pendingBatch === undefined) {
      const batch = { changes: [], sync }
      this.#pendingBatch = batch
      this.#lastWrite = this.#lastWrite.then(() => {
        this.#pendingBatch = undefined
        return this.#engine.write(batch.changes, { sync: batch.sync })
      })
    }
    this.#pendingBatch.changes.push(...changes)
    this.#pendingBatch.sync ||= sync
    return this.#lastWrite
  }

  #entriesFrom(index: LogIndex): readonly Entry[] {
    return this.storage.entries(index, this.storage.lastIndex() + 1, Number.POSITIVE_INFINITY)
  }
}

/** The entries after `appliedIndex` in a stopped member's log. Membership changes have no `changes`. */
export async function readUnappliedChanges(
  engine: RaftLogEngine,
  appliedIndex: LogIndex,
): Promise<(LogPosition & { readonly changes: readonly MetadataChange[] })[]> {
  const lastIndex = engine.lastIndex(regionId) ?? 0
  if (lastIndex <= appliedIndex) return []
  const entries = (await engine.entries(regionId, appliedIndex + 1, lastIndex + 1)).map(decodeEntry)
  return entries.map(({ index, term, type, data }) => {
    return { index, term, changes: type === 'normal' && data.length > 0 ? decodeRecord('a Raft log entry', data) : [] }
  })
}

function dataBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + data.length, 0)
}

async function readState(engine: RaftLogEngine, applyState: MemberApplyState): Promise<LogState> {
  const read = engine.get(regionId, stateKey)
  const record = isPromise(read) ? await read : read
  if (record === undefined) {
    if (applyState.index > 0) throw memberLogError('the log is missing')
    return initialLogState
  }
  const state = JSON.parse(new TextDecoder().decode(record)) as LogState
  // The member crashed while creating a group, before any other member learned of it.
  const isCreationInterrupted = applyState.index === 0 && state.base.index > 0
  const isRestored = state.restoring > 0 && applyState.index >= state.restoring
  if (isCreationInterrupted || isRestored) {
    const repaired = isCreationInterrupted ? initialLogState : stateAfterRestore(state, applyState)
    await engine.write([{ type: 'clean', regionId }, putState(repaired)], { sync: true })
    return repaired
  }
  if (state.restoring === 0) return state
  // The snapshot was never applied to the metadata. Clear `restoring` now: otherwise, once the applied index has
  // passed it, a restart would wrongly conclude that the snapshot had been applied.
  const cleared = { ...state, restoring: 0 }
  await engine.write([putState(cleared)], { sync: true })
  return cleared
}

function stateAfterRestore(state: LogState, { index, term }: LogPosition): LogState {
  return { ...state, commit: index, base: { index, term }, restoring: 0 }
}

function putState(state: LogState): RaftLogChange {
  return { type: 'put', regionId, key: stateKey, value: new TextEncoder().encode(JSON.stringify(state)) }
}
