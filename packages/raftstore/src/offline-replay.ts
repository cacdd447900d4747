import {
  type EngineSnapshot,
  emptyBytes,
  type KeyChange,
  type KvEngine,
  type Region,
  type RegionId,
} from '@stratakv/core'
import type { Entry } from '@stratakv/raft'
import { eraftConfChangeCodec } from '@stratakv/raft/wire'
import { type AppliedEntry, type ApplyContext, applyEntry, commandOf } from './apply/apply-entry.ts'
import type { CommandBody } from './command/region-command.ts'
import type { OfflineStore } from './lost-log.ts'
import { RaftstoreError } from './raftstore-error.ts'
import { loadRegionRecords } from './region-records.ts'
import { RegionSnapshot } from './region-snapshot.ts'
import type { RegionState } from './region-state.ts'
import { loadReplica } from './replica/load-replica.ts'
import type { RegionRecord } from './state-records.ts'
import { checkLogOwner } from './store/log-owner.ts'

/** The result of {@link replayLogs}. */
export interface LogReplay {
  /** Number of applied entries that the store had recorded as committed. */
  readonly committedCount: number
  /**
   * Number of applied entries beyond the recorded commit index. That index is persisted lazily, so they include
   * acknowledged writes. They may also include writes that the region never committed.
   */
  readonly undecidedCount: number
  /** Regions with entries that could not be applied, because their log or the source of a merge is lost. */
  readonly incompleteRegions: readonly RegionId[]
  /** The highest region, peer or store id in the region records, including tombstones, and in the applied entries. */
  readonly highestId: number
}

interface Replaying {
  state: RegionState
  readonly commit: number
  /** The whole log, which begins at `firstIndex`. */
  readonly entries: readonly Entry[]
  readonly firstIndex: number
}

/**
 * Applies all remaining entries of a stopped store's Raft logs to its engine, including splits and merges. Entries
 * that may be uncommitted are applied too, so **pass copies**: the store must never be started from the result.
 *
 * @throws RAFTSTORE_LOG_MISMATCH, RAFTSTORE_STATE_RECORD, RAFTSTORE_COMMAND_RECORD, and errors of the engines
 */
export async function replayLogs(store: OfflineStore): Promise<LogReplay> {
  const { engine, logEngine } = store
  await checkLogOwner(engine, logEngine)
  const records = await loadRegionRecords(engine)
  const knownIds = new Set(records.map(({ region }) => region.id))
  const replicas = new Map<RegionId, Replaying>()
  const incompleteRegions: RegionId[] = []
  let highestId = logEngine.regions().at(-1) ?? 0

  const load = async (record: RegionRecord) => {
    try {
      const { region, progress, merging, hardState, entries } = await loadReplica(engine, logEngine, record)
      const firstIndex = progress.truncated.index + 1
      replicas.set(region.id, { state: { region, progress, merging }, commit: hardState.commit, entries, firstIndex })
    } catch (error) {
      if (!(error instanceof RaftstoreError && error.code === 'RAFTSTORE_LOG_LOST')) throw error
      incompleteRegions.push(record.region.id)
    }
  }
  for (const record of records) {
    highestId = Math.max(highestId, highestIdOf(record.region), record.merge ? highestIdOf(record.merge.target) : 0)
    if (record.state === 'normal' || record.state === 'merging') await load(record)
  }

  const context: ApplyContext = {
    confChangeCodec: eraftConfChangeCodec,
    reserveSplit: ({ id }) => !knownIds.has(id),
    getMergeSource(id) {
      const source = replicas.get(id)
      if (source === undefined) return undefined
      const { state, entries, firstIndex } = source
      return { state, entries: (from, to) => entries.slice(from - firstIndex, to - firstIndex) }
    },
  }

  const counts = { committedCount: 0, undecidedCount: 0 }
  /** Returns false if the entry has to wait for another region. */
  const apply = async (replica: Replaying, entry: Entry): Promise<boolean> => {
    const command = commandOf(entry, eraftConfChangeCodec)
    if (command !== undefined) highestId = Math.max(highestId, highestIdIn(command.body))
    let applied: AppliedEntry
    try {
      applied = applyEntry(replica.state, entry, context, command)
    } catch (error) {
      if (error instanceof RaftstoreError && error.code === 'RAFTSTORE_MERGE_SOURCE_LOST') return false
      throw error
    }

    await writeMutations(engine, applied)
    replica.state = applied.stateAfter
    if (!applied.isEmpty) counts[entry.index <= replica.commit ? 'committedCount' : 'undecidedCount']++

    const { effect } = applied
    if (effect?.type === 'commit-merge') replicas.delete(effect.source.id)
    for (const region of effect?.type === 'split' ? effect.created.filter(context.reserveSplit) : []) {
      knownIds.add(region.id)
      await load({ state: 'normal', region })
    }
    return true
  }

  // Committed entries go first, because a committed merge overrides the undecided entries of its source.
  for (const isCommittedOnly of [true, false]) {
    for (let hasProgress = true; hasProgress;) {
      hasProgress = false
      for (const replica of replicas.values()) {
        for (let entry = nextEntry(replica); entry !== undefined; entry = nextEntry(replica)) {
          if ((isCommittedOnly && entry.index > replica.commit) || !(await apply(replica, entry))) break
          hasProgress = true
        }
      }
    }
  }

  for (const [id, replica] of replicas) if (nextEntry(replica) !== undefined) incompleteRegions.push(id)
  return { ...counts, incompleteRegions, highestId }
}

/** A snapshot of all data in a stopped store's engine, with keys as clients' commands see them. The caller releases it. */
export function dataSnapshot(engine: KvEngine): EngineSnapshot {
  const everything = { id: 0, startKey: emptyBytes, endKey: emptyBytes, epoch: { version: 0, confVer: 0 }, peers: [] }
  return new RegionSnapshot(engine.snapshot(), everything, 0)
}

function nextEntry({ state, entries, firstIndex }: Replaying): Entry | undefined {
  return entries[state.progress.applied.index + 1 - firstIndex]
}

async function writeMutations(engine: KvEngine, { mutations }: AppliedEntry): Promise<void> {
  let batch: KeyChange[] = []
  for (const mutation of mutations) {
    if (mutation.type !== 'delete-range') batch.push(mutation)
    else {
      if (batch.length > 0) await engine.write(batch, { sync: false })
      batch = []
      await engine.deleteRange(mutation.cf, mutation.start, mutation.end, { sync: false })
    }
  }
  if (batch.length > 0) await engine.write(batch, { sync: false })
}

function highestIdOf({ id, peers }: Region): number {
  return Math.max(id, ...peers.flatMap((peer) => [peer.id, peer.storeId]))
}

function highestIdIn(body: CommandBody): number {
  if (body.type === 'change-peers') return Math.max(0, ...body.changes.flatMap(({ peer }) => [peer.id, peer.storeId]))
  if (body.type === 'split')
    return body.requests.reduce((highest, { regionId, peerIds }) => Math.max(highest, regionId, ...peerIds), 0)
  if (body.type === 'prepare-merge') return highestIdOf(body.target)
  return body.type === 'commit-merge' ? highestIdOf(body.source) : 0
}
