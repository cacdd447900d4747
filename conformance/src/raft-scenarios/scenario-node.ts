import {
  AsyncStorageNode,
  type Entry,
  type HardState,
  MemoryRaftStorage,
  type Message,
  type RaftLogger,
  type RaftOptions,
  type Ready,
  type Snapshot,
  SyncNode,
} from '@stratakv/raft'
import { ScenarioCommandError } from './arguments.ts'
import { scenarioConfChanges } from './conf-changes.ts'

/**
 * Storage whose snapshot is the latest state of the state machine, which concatenates the data of all applied entries.
 */
class ScenarioStorage extends MemoryRaftStorage {
  latestSnapshot: Snapshot | undefined

  override snapshot(): Snapshot {
    return this.latestSnapshot ?? super.snapshot()
  }
}

export interface ScenarioNodeOptions {
  readonly raft: RaftOptions
  readonly isAsync: boolean
  /** The node's initial state; an empty log if undefined. */
  readonly bootstrap: Snapshot | undefined
  readonly logger: RaftLogger
}

/** One node of a scenario, with its storage and its queues of pending append and apply work. */
export class ScenarioNode {
  readonly raft: SyncNode | AsyncStorageNode
  readonly storage: ScenarioStorage
  readonly appendWork: Message[] = []
  readonly applyWork: Message[] = []
  readonly #history: Snapshot[]

  constructor({ raft, isAsync, bootstrap, logger }: ScenarioNodeOptions) {
    this.storage = new ScenarioStorage(bootstrap)
    this.#history = [this.storage.snapshot()]
    // The scenario determines election timing, so there is no randomness.
    const random = { uint32: () => 0 }
    const deps = { storage: this.storage, confChangeCodec: scenarioConfChanges, random, logger }
    const options = { ...raft, ...(bootstrap === undefined ? {} : { applied: bootstrap.index }) }
    this.raft = isAsync ? new AsyncStorageNode(deps, options) : new SyncNode(deps, options)
  }

  /** Persists a Ready, as a synchronous node does between `ready()` and `advance()`. */
  write({ hardState, entries, snapshot }: Pick<Ready, 'hardState' | 'entries' | 'snapshot'>): void {
    if (hardState !== undefined) this.storage.setHardState(hardState)
    if (snapshot === undefined) this.storage.append(entries)
    else {
      if (entries.length > 0) throw new ScenarioCommandError("can't apply snapshot and entries at same time")
      this.storage.applySnapshot(snapshot)
    }
  }

  apply(entries: readonly Entry[]): void {
    for (const { type, index, term, data } of entries) {
      const last = this.#history.at(-1)!
      let { confState } = last
      let update = data
      if (type !== 'normal') {
        const change = scenarioConfChanges.decode(type, data)
        update = change.context
        confState = this.raft.applyConfChange(change)
      }
      const state = { index, term, confState, data: Buffer.concat([last.data, update]) }
      this.#history.push(state)
      this.storage.latestSnapshot = state
    }
  }

  /** Performs and returns the next piece of append work, if any. */
  processAppendWork(): Message | undefined {
    const work = this.appendWork.shift()
    if (work === undefined) return undefined
    const { term, vote, commit, entries, snapshot } = work
    const hasHardState = term > 0 || vote > 0 || commit > 0
    const hardState: HardState | undefined = hasHardState ? { term, vote, commit } : undefined
    this.write({ hardState, entries, snapshot })
    return work
  }

  processApplyWork(): Message | undefined {
    const work = this.applyWork.shift()
    if (work !== undefined) this.apply(work.entries)
    return work
  }
}
