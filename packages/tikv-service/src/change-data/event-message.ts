import type { ChangedRows, ChangeEvent, ChangeRow, SubscriptionId } from '@stratakv/change-feed'
import { ChangeFeedError, CheckpointBelowSafePointError } from '@stratakv/change-feed'
import {
  EpochNotMatchError,
  NotLeaderError,
  type RegionId,
  ServerIsBusyError,
  type StrataError,
  type Timestamp,
} from '@stratakv/core'
import { peerToMessage, regionToMessage } from '@stratakv/proto'
import * as cdcpb from '@stratakv/proto/cdcpb'
import { ServerIsBusy } from '@stratakv/proto/errorpb'
import { RequestError } from '../request-error.ts'
import { UnsupportedKvApiError, WrongClusterError } from './errors.ts'
import type { StreamFeatures } from './stream-features.ts'

/** Approximate size limit for the rows in one message. A single larger row is sent whole. */
export const maxMessageBytes = 256 * 1024

const logTypeOf = {
  prewrite: cdcpb.Event_LogType.PREWRITE,
  commit: cdcpb.Event_LogType.COMMIT,
  rollback: cdcpb.Event_LogType.ROLLBACK,
  committed: cdcpb.Event_LogType.COMMITTED,
} as const

const operationOf = { put: cdcpb.Event_Row_OpType.PUT, delete: cdcpb.Event_Row_OpType.DELETE } as const

const noBytes = new Uint8Array(0)

/** Encodes events as messages, preserving their order. */
export function toEventMessages(events: readonly ChangeEvent[], features: StreamFeatures): cdcpb.ChangeDataEvent[] {
  const messages: cdcpb.ChangeDataEvent[] = []
  let batch: cdcpb.Event[] = []
  const flushBatch = () => {
    if (batch.length > 0) messages.push({ events: batch, resolvedTs: undefined })
    batch = []
  }

  for (const event of events) {
    if (event.type === 'resolved') {
      if (!features.supportsBatchResolvedTs) {
        for (const [subscriptionId, ts] of event.timestamps)
          batch.push(createEvent(subscriptionId, { case: 'resolvedTs', value: ts }))
        continue
      }
      flushBatch()
      for (const resolvedTs of resolvedTsMessages(event.timestamps, features)) messages.push({ events: [], resolvedTs })
    } else if (event.type === 'rows') {
      const chunks = rowEvents(event)
      batch.push(chunks[0]!)
      for (const chunk of chunks.slice(1)) {
        flushBatch()
        batch.push(chunk)
      }
    } else if (event.type === 'initialized') {
      const entries = [cdcpb.Event_Row.create({ type: cdcpb.Event_LogType.INITIALIZED })]
      batch.push(createEvent(event.subscription, { case: 'entries', value: { entries } }))
    } else
      batch.push(
        createEvent(event.subscription, { case: 'error', value: toCdcError(event.error, event.subscription.regionId) }),
      )
  }

  flushBatch()
  return messages
}

function createEvent({ regionId, requestId }: SubscriptionId, event: cdcpb.Event_Event, index = 0): cdcpb.Event {
  return { regionId, requestId, index, event }
}

/** One event, or several when the rows of one write are too large for a message. */
function rowEvents({ subscription, index, rows }: ChangedRows): cdcpb.Event[] {
  const events: cdcpb.Event[] = []
  let entries: cdcpb.Event_Row[] = []
  let sizeBytes = 0
  for (const row of rows) {
    const rowBytes = row.key.length + row.value.length + (row.oldValue?.length ?? 0)
    if (entries.length > 0 && sizeBytes + rowBytes > maxMessageBytes) {
      events.push(createEvent(subscription, { case: 'entries', value: { entries } }, index))
      entries = []
      sizeBytes = 0
    }
    entries.push(rowMessage(row))
    sizeBytes += rowBytes
  }
  events.push(createEvent(subscription, { case: 'entries', value: { entries } }, index))
  return events
}

function rowMessage(row: ChangeRow): cdcpb.Event_Row {
  return {
    startTs: row.startTs,
    commitTs: row.commitTs,
    type: logTypeOf[row.stage],
    opType: row.operation === undefined ? cdcpb.Event_Row_OpType.UNKNOWN : operationOf[row.operation],
    key: row.key,
    value: row.value,
    oldValue: row.oldValue ?? noBytes,
    expireTsUnixSecs: BigInt(row.expiresAtUnixSeconds),
    txnSource: 0n,
    generation: 0n,
  }
}

/**
 * Builds `ResolvedTs` messages. Regions with the same timestamp share a message; on a multiplexed stream, they must
 * also have the same request id.
 */
function resolvedTsMessages(
  timestamps: ReadonlyMap<SubscriptionId, Timestamp>,
  { isMultiplexed }: StreamFeatures,
): Iterable<cdcpb.ResolvedTs> {
  const groups = new Map<string, cdcpb.ResolvedTs & { regions: RegionId[] }>()
  for (const [{ regionId, requestId }, ts] of timestamps) {
    const groupKey = isMultiplexed ? `${ts} ${requestId}` : `${ts}`
    const group = groups.get(groupKey)
    if (group === undefined) groups.set(groupKey, { regions: [regionId], ts, requestId: isMultiplexed ? requestId : 0 })
    else group.regions.push(regionId)
  }
  return groups.values()
}

/**
 * Converts an error to a `cdcpb.Error`. The field that is set determines how the client recovers. Errors without a
 * matching field become `region_not_found`, so the client reloads the region.
 */
export function toCdcError(error: StrataError, regionId: RegionId): cdcpb.Error {
  if (error instanceof NotLeaderError) {
    const leader = error.leader && peerToMessage(error.leader)
    return cdcpb.Error.create({ notLeader: { regionId, leader } })
  }
  if (error instanceof EpochNotMatchError) {
    return cdcpb.Error.create({ epochNotMatch: { currentRegions: error.currentRegions.map(regionToMessage) } })
  }
  if (error instanceof ServerIsBusyError) {
    const { reason, retryAfterMs } = error
    return cdcpb.Error.create({ serverIsBusy: ServerIsBusy.create({ reason, backoffMs: Math.ceil(retryAfterMs) }) })
  }
  if (error instanceof ChangeFeedError && error.code === 'CHANGE_FEED_CONGESTED')
    return cdcpb.Error.create({ congested: { regionId } })
  if (error instanceof CheckpointBelowSafePointError) {
    const { checkpoint: checkpointTs, safePoint } = error
    return cdcpb.Error.create({ changesCollected: { regionId, checkpointTs, safePoint } })
  }
  if (error instanceof RequestError && error.code === 'CHANGE_DATA_DUPLICATE_SUBSCRIPTION')
    return cdcpb.Error.create({ duplicateRequest: { regionId } })
  if (error instanceof UnsupportedKvApiError) {
    return cdcpb.Error.create({ compatibility: { requiredVersion: error.requiredVersion } })
  }
  if (error instanceof WrongClusterError) {
    return cdcpb.Error.create({ clusterIdMismatch: { current: error.current, request: error.request } })
  }
  return cdcpb.Error.create({ regionNotFound: { regionId } })
}
