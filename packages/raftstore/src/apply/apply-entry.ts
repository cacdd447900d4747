import {
  type ColumnFamily,
  compareBytes,
  EpochNotMatchError,
  type KeyChange,
  KeyNotInRegionError,
  keyInRange,
  type LogIndex,
  type Modify,
  type Region,
  type RegionId,
} from '@stratakv/core'
import type { ConfChange, ConfChangeCodec, Entry } from '@stratakv/raft'
import { type CommandBody, epochChecks, type RegionCommand } from '../command/region-command.ts'
import { applyStateKey, dataEndKey, dataKey, regionStateKey } from '../keys.ts'
import { RaftstoreError } from '../raftstore-error.ts'
import type { LogPosition, MergeState, RegionState } from '../region-state.ts'
import {
  encodeApplyState,
  encodeInitialApplyState,
  encodeRegionState,
  type RegionRecordState,
} from '../state-records.ts'
import { decodeCommand } from '../wire/command-codec.ts'
import { changePeers, confChangeOf } from './change-peers.ts'
import { regionAfterCommitMerge, regionAfterPrepareMerge, regionAfterRollbackMerge } from './merge-region.ts'
import { type MergeSource, mergeSourceLostError } from './merge-source.ts'
import { splitRegion } from './split-region.ts'

// The state machine of a region. `applyEntry` maps a state and a committed entry to the next state, the engine
// mutations, and an effect such as a split. `ApplyLoop` writes the mutations, and only then does `ApplyResultHandler`
// act on the effect.
//
// Invariants:
// - All replicas must reach the same state, so the result for the entry's own region depends on neither the replica's
//   role nor the time.
// - Checks at proposal time are not enough, because a split or merge may precede the entry in the log. The epoch and
//   the key range are checked again here.
// - An entry takes effect completely or not at all. A rejected entry still advances the applied index.
// - A failure that only this store has, such as a lost merge source, is thrown. Turning it into a rejection would make
//   the replicas diverge.

/** One engine mutation. Its keys are as stored in the engine, so data keys include the prefix `z`. */
export type EngineMutation =
  | KeyChange
  | { readonly type: 'delete-range'; readonly cf: ColumnFamily; readonly start: Uint8Array; readonly end: Uint8Array }

/** A side effect of an applied entry that the store must handle, beyond data changes (TiKV's `ExecResult`). */
export type ApplyEffect =
  | { readonly type: 'compact-log'; readonly truncated: LogPosition }
  | { readonly type: 'change-peers'; readonly change: ConfChange; readonly before: Region }
  | { readonly type: 'split'; readonly created: readonly Region[] }
  /** The consistency check's hash must be computed while this entry is the last one applied to the engine. */
  | { readonly type: 'compute-hash'; readonly index: LogIndex; readonly context: Uint8Array }
  | { readonly type: 'verify-hash'; readonly index: LogIndex; readonly hash: Uint8Array }
  | { readonly type: 'prepare-merge' }
  | { readonly type: 'rollback-merge' }
  /**
   * The region `source` was merged into this one. `catchUpEntries` holds the source's entries that this store had not
   * applied yet.
   */
  | { readonly type: 'commit-merge'; readonly source: Region; readonly catchUpEntries: readonly AppliedEntry[] }

/** The result of executing an entry. Its effect on its own region is the same on every replica. */
export interface AppliedEntry {
  readonly stateAfter: RegionState
  readonly mutations: readonly EngineMutation[]
  /** The changes of a write, with origin keys. Empty for any other entry. */
  readonly changes: readonly Modify[]
  readonly effect: ApplyEffect | undefined
  /** Set if the entry was rejected and has no effect. */
  readonly rejection: Error | undefined
  /**
   * True for an entry without a command: a new leader's no-op, or the replacement for a conf change that Raft rejected.
   */
  readonly isEmpty: boolean
  /** Total size of the keys and values that the entry writes. */
  readonly bytesWritten: number
  readonly keysWritten: number
  /** The part that may make the region grow: puts, except those of locks, which are short-lived. */
  readonly bytesAdded: number
  /** The puts in the write column family. */
  readonly keysAdded: number
}

/** The replica that entries are applied to. Only the apply loop changes its fields. */
export interface ApplyDelegate {
  /** The region's state after the last entry that was staged in the write batch. */
  state: RegionState
  /** True once this region has been merged into another. Entries committed after that have no effect. */
  isMerged: boolean
  /**
   * Called when entries are staged in the write batch: their result is final, but not in the engine yet. Calls follow
   * log order, but are made only for entries that may be acknowledged before they are applied.
   */
  onStaged(entries: readonly AppliedEntry[]): void
  /** Returns the decoded command of an entry if this replica proposed it and still has it in memory. */
  getProposedCommand(position: LogPosition): RegionCommand | undefined
  /** Called when entries are in the engine and visible to new snapshots. Called in log order for all entries. */
  onApplied(entries: readonly AppliedEntry[]): void
}

/** True for an entry that only changes data. Such a write can be acknowledged as soon as it is staged. */
export function isDataOnlyWrite({ keysWritten, effect }: AppliedEntry): boolean {
  return keysWritten > 0 && effect === undefined
}

export interface ApplyContext {
  readonly confChangeCodec: ConfChangeCodec
  /** Looks up this store's replica of a merge source. */
  readonly getMergeSource: (regionId: RegionId) => MergeSource | undefined
  /**
   * Returns whether a split should create this store's replica of the new region. See `SplitReservations.reserve`.
   */
  readonly reserveSplit: (created: Region) => boolean
}

/**
 * Computes the result of an entry without writing anything. An entry that is no longer valid for the region only
 * advances the applied index. `decodedCommand` is the entry's command, if it is already decoded.
 * @throws RAFTSTORE_COMMAND_RECORD, RAFTSTORE_MERGE_SOURCE_LOST
 */
export function applyEntry(
  state: RegionState,
  entry: Entry,
  context: ApplyContext,
  decodedCommand?: RegionCommand | undefined,
): AppliedEntry {
  const { confChangeCodec } = context
  const { region, progress, merging } = state
  const applied = { index: entry.index, term: entry.term }
  // Avoid spread syntax: it is slow, and makes V8 give objects of the same shape different hidden classes.
  const stateAfter: RegionState = { region, progress: { applied, truncated: progress.truncated }, merging }

  const command = decodedCommand ?? commandOf(entry, confChangeCodec)
  if (command === undefined) return { ...noopResult(stateAfter, undefined), isEmpty: true }
  const rejection = checkCommandEpoch(state.region, command)
  if (rejection !== undefined) return noopResult(stateAfter, rejection)

  const { body } = command
  switch (body.type) {
    case 'write':
      return applyWrite(stateAfter, body.changes)
    case 'compact-log': {
      const { truncated } = state.progress
      // The command is a no-op if the entries are already compacted. It never compacts its own entry.
      const isEffective = body.index > truncated.index && body.index < entry.index
      // A merge source must keep its log, because the target needs those entries.
      if (!isEffective || state.merging !== undefined) return noopResult(stateAfter, undefined)
      const newTruncated = { index: body.index, term: body.term }
      return {
        ...noopResult({ ...stateAfter, progress: { ...stateAfter.progress, truncated: newTruncated } }, undefined),
        effect: { type: 'compact-log', truncated: newTruncated },
      }
    }
    case 'change-peers':
      return catchRejection(stateAfter, () => {
        const region = changePeers(state.region, body.changes)
        return {
          ...noopResult({ ...stateAfter, region }, undefined),
          mutations: [regionStateMutation(region)],
          effect: { type: 'change-peers', change: confChangeOf(body.changes, noBytes), before: state.region },
        }
      })
    case 'split':
      return catchRejection(stateAfter, () => {
        const { derived, created } = splitRegion(state.region, body.requests, body.rightDerive)
        const mutations = [
          regionStateMutation(derived),
          ...created
            .filter(context.reserveSplit)
            .flatMap((region) => [regionStateMutation(region), initialApplyStateMutation(region)]),
        ]
        return {
          ...noopResult({ ...stateAfter, region: derived }, undefined),
          mutations,
          effect: { type: 'split', created },
        }
      })
    case 'prepare-merge':
      return catchRejection(stateAfter, () => {
        const { target, minIndex } = body
        const region = regionAfterPrepareMerge(state.region, target)
        const merging = { target, minIndex, commit: entry.index }
        return {
          ...noopResult({ ...stateAfter, region, merging }, undefined),
          mutations: [regionStateMutation(region, 'merging', merging)],
          effect: { type: 'prepare-merge' },
        }
      })
    case 'rollback-merge':
      return catchRejection(stateAfter, () => {
        const region = regionAfterRollbackMerge(state.region, state.merging, body.commit)
        return {
          ...noopResult({ ...stateAfter, region, merging: undefined }, undefined),
          mutations: [regionStateMutation(region)],
          effect: { type: 'rollback-merge' },
        }
      })
    case 'compute-hash':
      return {
        ...noopResult(stateAfter, undefined),
        effect: { type: 'compute-hash', index: entry.index, context: body.context },
      }
    case 'verify-hash':
      return {
        ...noopResult(stateAfter, undefined),
        effect: { type: 'verify-hash', index: body.index, hash: body.hash },
      }
    case 'commit-merge':
      return catchRejection(stateAfter, () => applyCommitMerge(stateAfter, body, context))
  }
}

const noBytes = new Uint8Array(0)

/**
 * Applies the entries that the local source replica has not applied yet, and extends the target region to cover the
 * source's range. The metadata of both regions is updated in one write batch, so after a crash the store has either
 * both unmerged regions or only the merged target.
 */
function applyCommitMerge(
  stateAfter: RegionState,
  body: CommandBody & { readonly type: 'commit-merge' },
  context: ApplyContext,
): AppliedEntry {
  const { source } = body
  const region = regionAfterCommitMerge(stateAfter.region, source)
  const catchUpEntries = catchUpLogs(body, context)
  const mutations: EngineMutation[] = [
    ...catchUpEntries.flatMap((entry) => entry.mutations),
    regionStateMutation(source, 'tombstone', { minIndex: 0, commit: body.commit, target: region }),
    { type: 'delete', cf: 'raft', key: applyStateKey(source.id) },
    regionStateMutation(region),
    { type: 'put', cf: 'raft', key: applyStateKey(region.id), value: encodeApplyState(stateAfter.progress) },
  ]
  return {
    ...noopResult({ ...stateAfter, region }, undefined),
    mutations,
    effect: { type: 'commit-merge', source, catchUpEntries },
  }
}

function catchUpLogs(
  { source, commit, entries }: CommandBody & { readonly type: 'commit-merge' },
  context: ApplyContext,
): AppliedEntry[] {
  const localSource = context.getMergeSource(source.id)
  if (localSource === undefined) throw mergeSourceLostError(source.id, 'it does not exist')
  let state = localSource.state
  const from = state.progress.applied.index + 1
  if (from > commit) return []
  // Read the local log only below `firstSentIndex`, the first index that the CommitMerge command carries. From that
  // index on, the local log may hold entries that were never committed.
  const firstSentIndex = entries[0]?.index ?? commit + 1
  const localEntries = from < firstSentIndex ? localSource.entries(from, firstSentIndex) : []
  const missing = [...localEntries, ...entries.filter(({ index }) => index >= Math.max(from, firstSentIndex))]
  return missing.map((entry, at) => {
    if (entry.index !== from + at) throw mergeSourceLostError(source.id, `its log lacks entry ${from + at}`)
    const applied = applyEntry(state, entry, context)
    state = applied.stateAfter
    return applied
  })
}

/** The command of an entry; `undefined` for an empty entry. @throws RAFTSTORE_COMMAND_RECORD */
export function commandOf({ type, data }: Entry, confChangeCodec: ConfChangeCodec): RegionCommand | undefined {
  if (type === 'normal') return data.length === 0 ? undefined : decodeCommand(data)
  const change = confChangeCodec.decode(type, data)
  return change.context.length === 0 ? undefined : decodeCommand(change.context)
}

function noopResult(stateAfter: RegionState, rejection: Error | undefined): AppliedEntry {
  return {
    stateAfter,
    mutations: [],
    changes: [],
    effect: undefined,
    rejection,
    isEmpty: false,
    bytesWritten: 0,
    keysWritten: 0,
    bytesAdded: 0,
    keysAdded: 0,
  }
}

function catchRejection(stateAfter: RegionState, run: () => AppliedEntry): AppliedEntry {
  try {
    return run()
  } catch (error) {
    if (
      (error instanceof RaftstoreError && error.code === 'RAFTSTORE_PEER_CHANGE') ||
      (error instanceof RaftstoreError && error.code === 'RAFTSTORE_SPLIT') ||
      (error instanceof RaftstoreError && error.code === 'RAFTSTORE_MERGE')
    )
      return noopResult(stateAfter, error)
    throw error
  }
}

/**
 * Returns an error if the region's epoch has changed since the command was proposed. This keeps a region from writing
 * keys that it no longer owns after a split or merge.
 */
export function checkCommandEpoch(region: Region, { epoch, body }: RegionCommand): EpochNotMatchError | undefined {
  const checks = epochChecks(body)
  const isEpochMatch =
    (!checks.version || epoch.version === region.epoch.version) &&
    (!checks.confVer || epoch.confVer === region.epoch.confVer)
  return isEpochMatch ? undefined : new EpochNotMatchError(region.id, epoch, [region])
}

function applyWrite(stateAfter: RegionState, changes: readonly Modify[]): AppliedEntry {
  const { region } = stateAfter
  const mutations: EngineMutation[] = []
  let bytesWritten = 0
  let bytesAdded = 0
  let keysAdded = 0

  for (const change of changes) {
    if (change.type === 'delete-range') {
      if (!containsRange(region, change.start, change.end)) {
        return noopResult(stateAfter, new KeyNotInRegionError(change.start, region))
      }
      bytesWritten += change.start.length + change.end.length
      const { type, cf, start, end } = change
      mutations.push({ type, cf, start: dataKey(start), end: dataEndKey(end) })
      continue
    }

    if (!keyInRange(change.key, region.startKey, region.endKey)) {
      return noopResult(stateAfter, new KeyNotInRegionError(change.key, region))
    }
    const { cf } = change
    const key = dataKey(change.key)
    bytesWritten += change.key.length
    if (change.type === 'delete') mutations.push({ type: 'delete', cf, key })
    else {
      bytesWritten += change.value.length
      mutations.push({ type: 'put', cf, key, value: change.value })
      if (cf === 'lock') continue
      bytesAdded += key.length + change.value.length
      if (cf === 'write') keysAdded++
    }
  }

  return {
    stateAfter,
    mutations,
    changes,
    effect: undefined,
    rejection: undefined,
    isEmpty: false,
    bytesWritten,
    keysWritten: changes.length,
    bytesAdded,
    keysAdded,
  }
}

/** True when the region contains all keys of `[start, end)`. An empty `end` means that the range has no upper bound. */
function containsRange({ startKey, endKey }: Region, start: Uint8Array, end: Uint8Array): boolean {
  if (!keyInRange(start, startKey, endKey)) return false
  return endKey.length === 0 || (end.length > 0 && compareBytes(end, endKey) <= 0)
}

function regionStateMutation(region: Region, state?: RegionRecordState, merge?: MergeState): KeyChange {
  return { type: 'put', cf: 'raft', key: regionStateKey(region.id), value: encodeRegionState(region, state, merge) }
}

function initialApplyStateMutation({ id }: Region): KeyChange {
  return { type: 'put', cf: 'raft', key: applyStateKey(id), value: encodeInitialApplyState() }
}
