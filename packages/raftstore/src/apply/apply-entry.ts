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
import type { LogPosition, MergeState, RegionState } from '../region-state.ts'
import {
  encodeApplyState,
  encodeInitialApplyState,
  encodeRegionState,
  type RegionRecordState,
} from '../state-records.ts'
import { decodeCommand } from '../wire/command-record.ts'
import { changePeers, confChangeOf, PeerChangeError } from './change-peers.ts'
import { MergeError, mergedRegion, preparedRegion, rolledBackRegion } from './merge-region.ts'
import { type MergeSource, MergeSourceLostError } from './merge-source.ts'
import { SplitError, splitRegion } from './split-region.ts'

/** One change in the engine, with keys as the engine has them. */
export type EngineStep =
  | KeyChange
  | { readonly type: 'delete-range'; readonly cf: ColumnFamily; readonly start: Uint8Array; readonly end: Uint8Array }

/** What the store has to do when an entry is applied, apart from changing data. */
export type ApplyEffect =
  | { readonly type: 'compact-log'; readonly truncated: LogPosition }
  | { readonly type: 'change-peers'; readonly change: ConfChange; readonly before: Region }
  | { readonly type: 'split'; readonly created: readonly Region[] }
  /** The hash is to be computed from the engine as it is when this entry is the last one applied. */
  | { readonly type: 'compute-hash'; readonly index: LogIndex; readonly context: Uint8Array }
  | { readonly type: 'verify-hash'; readonly index: LogIndex; readonly hash: Uint8Array }
  | { readonly type: 'prepare-merge' }
  | { readonly type: 'rollback-merge' }
  /** The region `source` has ended. `caughtUp` are entries of the source that this store had not applied before. */
  | { readonly type: 'commit-merge'; readonly source: Region; readonly caughtUp: readonly AppliedEntry[] }

/** What an entry does. Its effect on its own region is the same on every replica. */
export interface AppliedEntry {
  readonly after: RegionState
  readonly steps: readonly EngineStep[]
  readonly effect: ApplyEffect | undefined
  /** Why the entry has no effect, when it was refused. */
  readonly refusal: Error | undefined
  /** True for an entry without a command: a leader's first, or one in the place of a change of members that Raft did not allow. */
  readonly isEmpty: boolean
  /** Size of the changes of a write. */
  readonly bytesWritten: number
  readonly keysWritten: number
}

/** The replica that entries belong to. */
export interface ApplyTarget {
  /** The region's state after the last entry that the apply loop has decided. Only the loop changes it. */
  state: RegionState
  /** True when another region has taken this one over. Entries that are still committed here have no effect. */
  isMerged: boolean
  /**
   * The effect of these entries is known, and cannot change any more. The engine does not have it yet. Called in log order, perhaps not for
   * all entries.
   */
  onDecided(entries: readonly AppliedEntry[]): void
  /** The command of an entry, if this replica has proposed the entry itself and still knows what it asks for. */
  commandAt(position: LogPosition): RegionCommand | undefined
  /** The engine has these entries, and every snapshot taken from now on shows them. Called in log order for all entries. */
  onApplied(entries: readonly AppliedEntry[]): void
}

/** True for an entry that changes data and nothing else. Its writer can be answered as soon as the entry is decided. */
export function isPlainWrite({ keysWritten, effect }: AppliedEntry): boolean {
  return keysWritten > 0 && effect === undefined
}

export interface ApplyContext {
  readonly confChanges: ConfChangeCodec
  /** This store's replica of a region that is to be taken over. */
  readonly sourceOf: (regionId: RegionId) => MergeSource | undefined
  /** See `ReplicaLives.reserveSplit`. */
  readonly reserveSplit: (created: Region) => boolean
}

/**
 * Works out what an entry does, without doing it. An entry that does not fit the region any more only counts as applied. `known`: the
 * entry's command, if it need not be decoded.
 * @throws CommandRecordError, MergeSourceLostError
 */
export function applyEntry(
  state: RegionState,
  entry: Entry,
  context: ApplyContext,
  known?: RegionCommand | undefined,
): AppliedEntry {
  const { confChanges } = context
  const { region, progress, merging } = state
  const applied = { index: entry.index, term: entry.term }
  // Without spread syntax, which is slow, and after which V8 takes objects of the same form for different ones.
  const after: RegionState = { region, progress: { applied, truncated: progress.truncated }, merging }
  const command = known ?? commandOf(entry, confChanges)
  if (command === undefined) return { ...nothing(after, undefined), isEmpty: true }
  const refusal = epochRefusal(state.region, command)
  if (refusal !== undefined) return nothing(after, refusal)
  const { body } = command
  switch (body.type) {
    case 'write':
      return applyWrite(after, body.changes)
    case 'compact-log': {
      const { truncated } = state.progress
      // The command does nothing when these entries are gone already. It never drops its own entry.
      const isWanted = body.index > truncated.index && body.index < entry.index
      // The target of a merge needs the log of the source.
      if (!isWanted || state.merging !== undefined) return nothing(after, undefined)
      const to = { index: body.index, term: body.term }
      return {
        ...nothing({ ...after, progress: { ...after.progress, truncated: to } }, undefined),
        effect: { type: 'compact-log', truncated: to },
      }
    }
    case 'change-peers':
      return orRefused(after, () => {
        const region = changePeers(state.region, body.changes)
        return {
          ...nothing({ ...after, region }, undefined),
          steps: [regionStateStep(region)],
          effect: { type: 'change-peers', change: confChangeOf(body.changes, noBytes), before: state.region },
        }
      })
    case 'split':
      return orRefused(after, () => {
        const { derived, created } = splitRegion(state.region, body.parts, body.rightDerive)
        const steps = [
          regionStateStep(derived),
          ...created
            .filter(context.reserveSplit)
            .flatMap((region) => [regionStateStep(region), freshApplyStep(region)]),
        ]
        return { ...nothing({ ...after, region: derived }, undefined), steps, effect: { type: 'split', created } }
      })
    case 'prepare-merge':
      return orRefused(after, () => {
        const { target, minIndex } = body
        const region = preparedRegion(state.region, target)
        const merging = { target, minIndex, commit: entry.index }
        return {
          ...nothing({ ...after, region, merging }, undefined),
          steps: [regionStateStep(region, 'merging', merging)],
          effect: { type: 'prepare-merge' },
        }
      })
    case 'rollback-merge':
      return orRefused(after, () => {
        const region = rolledBackRegion(state.region, state.merging, body.commit)
        return {
          ...nothing({ ...after, region, merging: undefined }, undefined),
          steps: [regionStateStep(region)],
          effect: { type: 'rollback-merge' },
        }
      })
    case 'compute-hash':
      return {
        ...nothing(after, undefined),
        effect: { type: 'compute-hash', index: entry.index, context: body.context },
      }
    case 'verify-hash':
      return { ...nothing(after, undefined), effect: { type: 'verify-hash', index: body.index, hash: body.hash } }
    case 'commit-merge':
      return orRefused(after, () => applyCommitMerge(after, body, context))
  }
}

const noBytes = new Uint8Array(0)

/**
 * Applies the entries that this store's replica of the source still lacks, and gives its range to the target. The records of both regions
 * change in one batch of the engine, so a crash leaves either both regions or the target alone.
 */
function applyCommitMerge(
  after: RegionState,
  body: CommandBody & { readonly type: 'commit-merge' },
  context: ApplyContext,
): AppliedEntry {
  const { source } = body
  const region = mergedRegion(after.region, source)
  const caughtUp = catchUp(body, context)
  const steps: EngineStep[] = [
    ...caughtUp.flatMap((entry) => entry.steps),
    regionStateStep(source, 'tombstone', { minIndex: 0, commit: body.commit, target: region }),
    { type: 'delete', cf: 'raft', key: applyStateKey(source.id) },
    regionStateStep(region),
    { type: 'put', cf: 'raft', key: applyStateKey(region.id), value: encodeApplyState(after.progress) },
  ]
  return {
    ...nothing({ ...after, region }, undefined),
    steps,
    effect: { type: 'commit-merge', source, caughtUp },
  }
}

function catchUp(
  { source, commit, entries }: CommandBody & { readonly type: 'commit-merge' },
  context: ApplyContext,
): AppliedEntry[] {
  const local = context.sourceOf(source.id)
  if (local === undefined) throw new MergeSourceLostError(source.id, 'it is not here')
  let state = local.state
  const from = state.progress.applied.index + 1
  if (from > commit) return []
  // The log of this replica is right up to `sentFrom`. Behind that, it may hold entries that were never committed.
  const sentFrom = entries[0]?.index ?? commit + 1
  const own = from < sentFrom ? local.entries(from, sentFrom) : []
  const missing = [...own, ...entries.filter(({ index }) => index >= Math.max(from, sentFrom))]
  return missing.map((entry, at) => {
    if (entry.index !== from + at) throw new MergeSourceLostError(source.id, `its log lacks entry ${from + at}`)
    const applied = applyEntry(state, entry, context)
    state = applied.after
    return applied
  })
}

/** The command of an entry; `undefined` for an empty entry. @throws CommandRecordError */
export function commandOf({ type, data }: Entry, confChanges: ConfChangeCodec): RegionCommand | undefined {
  if (type === 'normal') return data.length === 0 ? undefined : decodeCommand(data)
  const change = confChanges.decode(type, data)
  return change.context.length === 0 ? undefined : decodeCommand(change.context)
}

function nothing(after: RegionState, refusal: Error | undefined): AppliedEntry {
  return { after, steps: [], effect: undefined, refusal, isEmpty: false, bytesWritten: 0, keysWritten: 0 }
}

function orRefused(after: RegionState, run: () => AppliedEntry): AppliedEntry {
  try {
    return run()
  } catch (error) {
    if (error instanceof PeerChangeError || error instanceof SplitError || error instanceof MergeError)
      return nothing(after, error)
    throw error
  }
}

/**
 * Why a command has no effect: the region's epoch has changed since the command was proposed. This keeps a region from writing keys that it
 * has given away in a split or merge.
 */
export function epochRefusal(region: Region, { epoch, body }: RegionCommand): EpochNotMatchError | undefined {
  const checks = epochChecks(body)
  const isSame =
    (!checks.version || epoch.version === region.epoch.version) &&
    (!checks.confVer || epoch.confVer === region.epoch.confVer)
  return isSame ? undefined : new EpochNotMatchError(region.id, epoch, [region])
}

function applyWrite(after: RegionState, changes: readonly Modify[]): AppliedEntry {
  const { region } = after
  const steps: EngineStep[] = []
  let bytesWritten = 0
  for (const change of changes) {
    if (change.type === 'delete-range') {
      if (!holdsRange(region, change.start, change.end)) {
        return nothing(after, new KeyNotInRegionError(change.start, region))
      }
      bytesWritten += change.start.length + change.end.length
      const { type, cf, start, end } = change
      steps.push({ type, cf, start: dataKey(start), end: dataEndKey(end) })
      continue
    }
    if (!keyInRange(change.key, region.startKey, region.endKey)) {
      return nothing(after, new KeyNotInRegionError(change.key, region))
    }
    const { cf } = change
    const key = dataKey(change.key)
    bytesWritten += change.key.length
    if (change.type === 'delete') steps.push({ type: 'delete', cf, key })
    else {
      bytesWritten += change.value.length
      steps.push({ type: 'put', cf, key, value: change.value })
    }
  }
  return {
    after,
    steps,
    effect: undefined,
    refusal: undefined,
    isEmpty: false,
    bytesWritten,
    keysWritten: changes.length,
  }
}

/** True when the region has all keys of `[start, end)`. An empty `end` means that the range has no upper bound. */
function holdsRange({ startKey, endKey }: Region, start: Uint8Array, end: Uint8Array): boolean {
  if (!keyInRange(start, startKey, endKey)) return false
  return endKey.length === 0 || (end.length > 0 && compareBytes(end, endKey) <= 0)
}

function regionStateStep(region: Region, state?: RegionRecordState, merge?: MergeState): KeyChange {
  return { type: 'put', cf: 'raft', key: regionStateKey(region.id), value: encodeRegionState(region, state, merge) }
}

function freshApplyStep({ id }: Region): KeyChange {
  return { type: 'put', cf: 'raft', key: applyStateKey(id), value: encodeInitialApplyState() }
}
