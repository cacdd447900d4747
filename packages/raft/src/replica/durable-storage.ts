import {
  emptyBytes,
  InvalidArgumentError,
  type LogIndex,
  type RaftLogChange,
  type RaftLogEngine,
  type RegionId,
  type Term,
} from '@stratakv/core'
import { checkArgument, checkBytes, is } from '@stratakv/core/internal'
import { type ConfState, confStateCheck, type NodeId } from '../conf-state.ts'
import type { Entry } from '../entry.ts'
import { readyIgnoredError } from '../errors.ts'
import { MemoryRaftStorage } from '../log/memory-storage.ts'
import { type HardState, type Snapshot, snapshotCheck } from '../message.ts'
import type { Ready } from '../node/ready.ts'
import { RaftError } from '../raft-error.ts'
import type { RaftStorage } from '../storage.ts'
import { decodeEntry, encodeEntry } from '../wire/entry-codec.ts'
import { decodeSnapshot, encodeSnapshot } from '../wire/message-codec.ts'

/** Whose state a {@link DurableRaftStorage} holds. `id` and `voters` are stored, and must be the same on every start. */
export interface DurableRaftStorageOptions {
  readonly id: NodeId
  /** The members that the group was created with. Empty on a node that is added to an existing group. */
  readonly voters: readonly NodeId[]
  /** Separates the groups that share a log engine. Default: 1. */
  readonly regionId?: RegionId
  /** The data of a new group's first snapshot, the same on all voters. Default: no bytes. */
  readonly initialData?: Uint8Array
}

export const identityShape = {
  id: is.integer(1),
  voters: is.arrayOf(is.integer(1)),
  regionId: is.optional(is.unsigned),
}
const optionsCheck = is.object<DurableRaftStorageOptions>({ ...identityShape, initialData: is.optional(is.bytes) })
const readyCheck = is.having({ entries: is.array, snapshot: is.optional(snapshotCheck), mustSync: is.boolean })

const encode = (text: string) => new TextEncoder().encode(text)
const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes)
/** The values are text, JSON and an `eraftpb.Snapshot`. The log has the entries after the snapshot, as `eraftpb.Entry`. */
const keys = { owner: encode('raft/owner'), hardState: encode('raft/hard-state'), snapshot: encode('raft/snapshot') }

/**
 * A {@link RaftStorage} that persists one group's hard state, entries and newest snapshot in a `RaftLogEngine`. All of
 * them are also kept in memory, so take snapshots regularly. A snapshot must fit into one write of the engine.
 *
 * After `open`, restore the state machine from `snapshot().data`. Writes take effect in call order. After one has failed,
 * all later ones fail too. The application closes the engine, and calls its `purge` regularly.
 *
 * @example
 * ```ts
 * import { systemClock } from '@stratakv/core'
 * import { createNodeFileSystem } from '@stratakv/file-io'
 * import { DurableRaftStorage } from '@stratakv/raft/replica'
 * import { openRaftEngine } from '@stratakv/raft-engine'
 *
 * const deps = { fileSystem: createNodeFileSystem(), clock: systemClock() }
 * const log = await openRaftEngine(deps, { directory: 'node-1' })
 * const storage = await DurableRaftStorage.open(log, { id: 1, voters: [1, 2, 3] })
 * console.log(storage.initialState().confState.voters) // [ 1, 2, 3 ]
 * await log.close()
 * ```
 */
export class DurableRaftStorage implements RaftStorage {
  readonly #log: RaftLogEngine
  readonly #regionId: RegionId
  readonly #owner: string
  /** Never ahead of the engine, so the node notices a write that the application has not waited for. */
  readonly #memory = new MemoryRaftStorage()
  #lastWrite: Promise<void> = Promise.resolve()

  private constructor(log: RaftLogEngine, regionId: RegionId, owner: string) {
    checkArgument('log', log, is.raftLogEngine)
    this.#log = log
    this.#regionId = regionId
    this.#owner = owner
  }

  /**
   * Loads the group's state, or creates it if the engine has none.
   * @throws RAFT_STORAGE_MISMATCH if the stored state is not that of this `id` and these `voters`
   * @throws RaftLogCorruptionError, InvalidArgumentError
   */
  static async open(log: RaftLogEngine, options: DurableRaftStorageOptions): Promise<DurableRaftStorage> {
    checkArgument('options', options, optionsCheck)
    const { id, regionId = 1, initialData = emptyBytes } = options
    const voters = options.voters.toSorted((left, right) => left - right)
    if (new Set(voters).size < voters.length || (voters.length > 0 && !voters.includes(id)))
      throw new InvalidArgumentError('options.voters', `must have no duplicates, and include the id ${id}`)
    const storage = new DurableRaftStorage(log, regionId, `node ${id} of voters [${voters}]`)

    if (!log.regions().includes(regionId)) {
      // The founders' logs begin after index 1, so a node that joins later gets a snapshot, and with it the membership.
      const index = voters.length > 0 ? 1 : 0
      const confState = { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
      const snapshot = { index, term: index, confState, data: initialData }
      await log.write([...storage.#resetTo(snapshot), storage.#putHardState({ term: index, vote: 0, commit: index })], {
        sync: true,
      })
    }
    await storage.#load()
    return storage
  }

  async #load(): Promise<void> {
    const [log, regionId] = [this.#log, this.#regionId]
    const ownerBytes = await log.get(regionId, keys.owner)
    const owner = ownerBytes === undefined ? 'another application' : decode(ownerBytes)
    if (owner !== this.#owner)
      throw new RaftError(
        'RAFT_STORAGE_MISMATCH',
        `region ${regionId} of the log belongs to ${owner}, not to ${this.#owner}`,
      )

    const snapshot = decodeSnapshot((await log.get(regionId, keys.snapshot))!)
    const entries = await log.entries(regionId, snapshot.index + 1, (log.lastIndex(regionId) ?? 0) + 1)
    this.#memory.applySnapshot(snapshot)
    this.#memory.append(entries.map(decodeEntry))
    this.#memory.setHardState(JSON.parse(decode((await log.get(regionId, keys.hardState))!)))
  }

  /**
   * Atomically writes a Ready's snapshot, entries and hard state, and syncs them if Raft needs that.
   * @throws NoSpaceError, FileIoError, RAFT_READY_IGNORED; the node must then stop
   */
  async persist(ready: Pick<Ready, 'snapshot' | 'entries' | 'hardState' | 'mustSync'>): Promise<void> {
    checkArgument('ready', ready, readyCheck)
    const { snapshot, entries, hardState, mustSync } = ready
    return this.#enqueue(async () => {
      const firstIndex = entries[0]?.index
      if (firstIndex !== undefined && firstIndex > (snapshot?.index ?? this.lastIndex()) + 1)
        throw readyIgnoredError(`entry ${firstIndex - 1} was never stored`)
      const changes = snapshot === undefined ? [] : this.#resetTo(snapshot)
      if (firstIndex !== undefined)
        changes.push({ type: 'append', regionId: this.#regionId, firstIndex, entries: entries.map(encodeEntry) })
      if (hardState !== undefined || snapshot !== undefined)
        changes.push(this.#putHardState(hardState ?? this.initialState().hardState))
      if (changes.length === 0) return

      await this.#log.write(changes, { sync: mustSync || snapshot !== undefined })
      if (snapshot !== undefined) this.#memory.applySnapshot(snapshot)
      this.#memory.append(entries)
      if (hardState !== undefined) this.#memory.setHardState(hardState)
    })
  }

  /**
   * Stores a snapshot of the state machine, and drops the entries that it covers. Does nothing if the stored snapshot is
   * at least as new.
   * @param index the last entry that `data` reflects
   * @param confState the membership at that entry
   * @param data is copied
   * @throws InvalidArgumentError if the entry is not committed
   * @throws NoSpaceError, FileIoError
   */
  async saveSnapshot(index: LogIndex, confState: ConfState, data: Uint8Array): Promise<void> {
    checkArgument('index', index, is.integer(0, this.initialState().hardState.commit))
    checkArgument('confState', confState, confStateCheck)
    checkBytes('data', data)
    const copy = new Uint8Array(data)
    return this.#enqueue(async () => {
      const previousIndex = this.snapshot().index
      if (index <= previousIndex) return
      const record = encodeSnapshot({ index, term: this.term(index), confState, data: copy })
      await this.#log.write(
        [this.#put(keys.snapshot, record), { type: 'compact', regionId: this.#regionId, index: index + 1 }],
        { sync: true },
      )

      this.#memory.setSnapshot(index, confState, copy)
      // The entries since the previous snapshot stay in memory, so that a follower that lags a little needs no snapshot.
      if (previousIndex >= this.firstIndex()) this.#memory.compact(previousIndex)
    })
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return this.#memory.initialState()
  }

  firstIndex(): LogIndex {
    return this.#memory.firstIndex()
  }

  lastIndex(): LogIndex {
    return this.#memory.lastIndex()
  }

  term(index: LogIndex): Term {
    return this.#memory.term(index)
  }

  entries(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    return this.#memory.entries(from, to, maxBytes)
  }

  snapshot(): Snapshot {
    return this.#memory.snapshot()
  }

  #enqueue(write: () => Promise<void>): Promise<void> {
    this.#lastWrite = this.#lastWrite.then(() => {
      if ((this.#log.lastIndex(this.#regionId) ?? this.snapshot().index) !== this.lastIndex())
        throw new RaftError('RAFT_STORAGE_MISMATCH', `something else writes to region ${this.#regionId} of the log`)
      return write()
    })
    return this.#lastWrite
  }

  /** The same write must also put the hard state. */
  #resetTo(snapshot: Snapshot): RaftLogChange[] {
    return [
      { type: 'clean', regionId: this.#regionId },
      this.#put(keys.owner, encode(this.#owner)),
      this.#put(keys.snapshot, encodeSnapshot(snapshot)),
    ]
  }

  #putHardState({ term, vote, commit }: HardState): RaftLogChange {
    return this.#put(keys.hardState, encode(JSON.stringify({ term, vote, commit })))
  }

  #put(key: Uint8Array, value: Uint8Array): RaftLogChange {
    return { type: 'put', regionId: this.#regionId, key, value }
  }
}
