import {
  backupFollowerRecords,
  builtInGcServiceId,
  findRecordError,
  keyspaceDeletionRecords,
  ownRecordPrefixes,
  type RecordFamily,
  restoreRecords,
  snapshotUseRecords,
} from '@stratakv/cluster-records'
import { physicalMs, type Timestamp } from '@stratakv/core'
import { encodeText } from '../persisted-values.ts'
import { tidbServers } from '../tidb-servers.ts'
import { type ClusterSurvey, formatSeconds, idsOf } from './cluster-survey.ts'
import type { Diagnosis } from './problem.ts'

/** Finds malformed records, stuck locks, blocked GC, and backups, restores and deletions that have not finished. */
export function checkData(survey: ClusterSurvey): Diagnosis[] {
  return [
    malformedRecords,
    stalledResolvedTs,
    blockedGc,
    abandonedGc,
    backupsBehind,
    unfinishedRestores,
    unfinishedDeletions,
  ].flatMap((check) => check(survey))
}

/** PD does not know how much history an application wants. */
const maxExternalGcAgeMs = 24 * 3_600_000

const listLocks = { kind: 'stratakv', args: ['locks'] } as const

/** A person must decide what to do, because removing a record also removes the protection that it gave. */
function malformedRecords(survey: ClusterSurvey): Diagnosis[] {
  const records = ownRecordPrefixes.flatMap((prefix) => readRecords(survey, prefix))
  return records.flatMap((record): Diagnosis[] => {
    const error = findRecordError(record)
    if (error === undefined) return []
    const message = `The record ${JSON.stringify(record.name)} in PD is corrupt, or from a newer version.`
    return [{ type: 'record-malformed', message, advice: error.remedy }]
  })
}

function stalledResolvedTs(survey: ClusterSurvey): Diagnosis[] {
  const storeIds = survey.reporting((stats) => stats.resolvedTsStalledMs !== undefined)
  if (storeIds.length === 0) return []
  const duration = formatSeconds(Math.max(...survey.up.map(({ stats }) => stats?.resolvedTsStalledMs ?? 0)))
  const message = `The resolved timestamp is ${duration} behind, which delays stale reads, change feeds and followed backups. Stores: ${storeIds.join(', ')}.`
  const advice = 'The usual cause is a stuck lock. List the oldest locks, and end their transactions.'
  return [{ type: 'resolved-ts-stalled', storeIds, message, advice, action: listLocks }]
}

function blockedGc(survey: ClusterSurvey): Diagnosis[] {
  const block = survey.pd.health.gcBlock(survey.nowMs)
  if (block === undefined) return []
  const storeIds = [block.storeId]
  const [lowest] = survey.pd.gc.serviceSafePoints().toSorted((left, right) => Number(left.safePoint - right.safePoint))
  const behind = `GC is ${formatSeconds(block.lagMs)} behind gc.life-time, so old versions accumulate.`
  const blockedBy = `${behind} It is blocked by`
  if (lowest === undefined || ['gc_worker', builtInGcServiceId].includes(lowest.serviceId)) {
    const reader = blockingReader(survey, lowest?.safePoint)
    if (reader !== undefined) {
      const message = `${blockedBy} a client that has kept reading the snapshot of ${formatTime(reader.snapshotTs)} from ${survey.describe([reader.storeId])}.`
      const advice =
        'Make that client take new snapshots. GC goes on once the old one has been unused for gc.snapshot-idle-timeout, or has reached gc.snapshot-max-age. Lower either to go on sooner.'
      return [{ type: 'gc-blocked', storeIds, message, advice }]
    }
    const stats = survey.pd.storeRecord(block.storeId)?.stats
    const unreachable = idsOf(survey.up).filter((id) => stats?.probes?.[id] === false)
    if (unreachable.length > 0) {
      const message = `${blockedBy} the network: it runs on ${survey.describe(storeIds)}, which cannot reach ${survey.describe(unreachable)}.`
      const advice = 'Check the network and firewalls between them.'
      return [{ type: 'gc-blocked', storeIds: [...storeIds, ...unreachable], message, advice }]
    }
    // A run sets its service safe point once it has passed locks and readers. If that is ahead, they were not the obstacle.
    if (stats?.gcBlockedMs === undefined || (lowest !== undefined && lowest.safePoint > survey.pd.gc.gcSafePoint)) {
      const message = `${behind} What blocked it may be gone.`
      const advice = `Wait for the next run of GC. If that does not help, check gc.enable and the log of store ${block.storeId}.`
      return [{ type: 'gc-blocked', storeIds, message, advice, action: { kind: 'wait' } }]
    }
    const message = `${blockedBy} a long transaction, a reader, a failure or gc.enable = false, which the log of store ${block.storeId} names, or by a long gc.run-interval.`
    const advice = 'List the oldest locks, and end their transactions.'
    return [{ type: 'gc-blocked', storeIds, message, advice, action: listLocks }]
  }
  const message = `${blockedBy} the service safe point of "${lowest.serviceId}".`
  const advice = 'Restart that backup or change feed. If it need not resume, delete its safe point.'
  const path = `/gc/safepoint/${encodeURIComponent(lowest.serviceId)}`
  return [{ type: 'gc-blocked', storeIds, message, advice, action: { kind: 'pd-request', method: 'DELETE', path } }]
}

/** The snapshot in use that the safe point has stopped just below. */
function blockingReader(survey: ClusterSurvey, safePoint: Timestamp | undefined) {
  return readFamily(survey, snapshotUseRecords)
    .flatMap(([storeId, periods]) => periods.map(({ oldestTs }) => ({ storeId, snapshotTs: oldestTs })))
    .find(({ snapshotTs }) => snapshotTs - 1n === safePoint)
}

function abandonedGc({ pd }: ClusterSurvey): Diagnosis[] {
  const { gc, etcd } = pd
  const safePoint = gc.gcSafePoint === 0n ? '0' : formatTime(gc.gcSafePoint)
  const problem = { type: 'gc-abandoned', action: { kind: 'stratakv', args: ['pd', 'resume-gc'] } } as const
  if (gc.isManagedByTidb) {
    if (tidbServers(etcd).length > 0) return []
    const message = `TiDB manages GC, but no TiDB server is running, so the safe point stays at ${safePoint} and old versions accumulate.`
    return [{ ...problem, message, advice: 'Start TiDB. If it is gone for good, resume built-in GC.' }]
  }

  const ageMs = pd.unixMs() - Math.max(physicalMs(gc.gcSafePoint), pd.bootstrapTimeMs ?? 0)
  if (!gc.isExternal || ageMs <= maxExternalGcAgeMs) return []
  const message = `An application manages GC, but the safe point is still at ${safePoint}, so old versions accumulate.`
  const advice = 'Check that application. If nothing needs history beyond gc.life-time, resume built-in GC.'
  return [{ ...problem, message, advice, runbook: 'operations.md#garbage-collection' }]
}

function backupsBehind(survey: ClusterSurvey): Diagnosis[] {
  return readFamily(survey, backupFollowerRecords).flatMap(([scope, follower]): Diagnosis[] => {
    const lagMs = Math.max(0, survey.pd.unixMs() - physicalMs(follower.checkpoint))
    const isStopped = follower.state === 'stopped'
    const faults = [
      ...(isStopped || lagMs > follower.maxLagMs
        ? [
            `${isStopped ? 'has stopped' : 'lags or has crashed'}, with a checkpoint that is ${formatSeconds(lagMs)} old`,
          ]
        : []),
      ...follower.missing.map((each) => `lacks ${each}`),
    ]
    if (faults.length === 0) return []
    const message = `The followed backup ${follower.id} of ${scope} ${faults.join(', and ')}.`
    const advice = 'Check the output of its `stratakv backup --follow`, and run that command again if it has ended.'
    return [{ type: 'backup-behind', message, advice }]
  })
}

/** A migration to API V2 is a restore too. */
function unfinishedRestores(survey: ClusterSurvey): Diagnosis[] {
  return readFamily(survey, restoreRecords).flatMap(([, { ts }]): Diagnosis[] => {
    const message = `A restore to ${ts} (${formatTime(ts)}) is running or was interrupted, so its keys may be inconsistent.`
    const advice = 'Wait for it, run the same `stratakv restore` again, or restore another backup over it.'
    return [{ type: 'restore-unfinished', message, advice }]
  })
}

function unfinishedDeletions(survey: ClusterSurvey): Diagnosis[] {
  return readFamily(survey, keyspaceDeletionRecords).flatMap(([id]): Diagnosis[] => {
    const keyspace = survey.pd.keyspaces.byId(id)
    if (keyspace === undefined || keyspace.state === 'enabled' || keyspace.state === 'tombstone') return []
    const message = `The deletion of keyspace ${keyspace.name} is running or was interrupted. Its keys still take space, and go into new backups.`
    // Until the keyspace is archived, somebody may have decided to keep it, so the command must ask.
    const args = ['keyspace', 'delete', ...(keyspace.state === 'archived' ? ['--yes'] : []), keyspace.name]
    const advice = 'Wait for it, or run it again.'
    return [{ type: 'keyspace-deletion-unfinished', message, advice, action: { kind: 'stratakv', args } }]
  })
}

/** The well-formed records of a family. */
function readFamily<Id, Value>(survey: ClusterSurvey, family: RecordFamily<Id, Value>): [Id, Value][] {
  const wellFormed = readRecords(survey, family.prefix).filter((record) => findRecordError(record) === undefined)
  return wellFormed.map(({ name, text }) => {
    const id = family.idOf(name)
    return [id, family.of(id).decode(text)]
  })
}

/** The cluster records whose names start with `prefix`, whose last character `/` precedes `0`. */
function readRecords({ pd }: ClusterSurvey, prefix: string): { name: string; text: string }[] {
  const decoder = new TextDecoder()
  const keys = { key: encodeText(prefix), rangeEnd: encodeText(`${prefix.slice(0, -1)}0`) }
  return pd.etcd.range(keys, 0).entries.map(({ key, value }) => ({
    name: decoder.decode(key),
    text: decoder.decode(value),
  }))
}

const formatTime = (timestamp: bigint) => new Date(physicalMs(timestamp)).toISOString()
