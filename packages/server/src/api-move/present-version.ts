import { isTidbKey, moveStateName, rangeModeOf, readMoveState, v1, v2 } from '@stratakv/api-v2'
import type { ApiVersion, ClusterRecords, KvEngine, RequestRange } from '@stratakv/core'
import { adoptApiVersion } from '@stratakv/raftstore'
import type { Logger } from '../log/logger.ts'
import { TxnDuringMigrationError } from './errors.ts'

export interface PresentVersionDeps {
  readonly engine: KvEngine
  /** Absent: the cluster cannot have moved. */
  readonly records: ClusterRecords | undefined
  readonly logger: Logger
}

export interface PresentVersion {
  readonly apiVersion: ApiVersion
  /** True when the store can take part in a move, or has to end one. */
  readonly canMove: boolean
  /** True when the cluster has moved to API V2. */
  readonly hasMoved: boolean
}

/**
 * The version in which this store has its data. That is the configured one, unless the cluster has moved to API V2 since the configuration
 * was written: a store that came back with the old file would otherwise misread its data.
 */
export async function presentVersion(
  { engine, records, logger }: PresentVersionDeps,
  configured: ApiVersion,
): Promise<PresentVersion> {
  const [record] = (await records?.read(moveStateName)) ?? []
  const phase = record === undefined ? 'none' : readMoveState(record.text).phase
  if (phase !== 'committed' && phase !== 'finished') {
    return { apiVersion: configured, canMove: records !== undefined && configured.name !== 'V2', hasMoved: false }
  }
  await adoptApiVersion(engine, 'V2')
  if (configured.name !== 'V2') {
    logger.warn('the cluster has moved to API V2, so this store serves it: set storage.api-version = 2', {
      configured: configured.name,
    })
  }
  return { apiVersion: v2(), canMove: phase === 'committed', hasMoved: true }
}

/**
 * Judges requests by the version that the cluster has now. Only raw commands have their own way, because they also need the data: see
 * `RawGate`. During the migration, transactional writes that API V2 has no place for are rejected.
 */
export function switchedVersion(
  configured: ApiVersion,
  move: () => { readonly isCommitted: boolean; readonly isMigrating: boolean } | undefined,
): ApiVersion {
  if (configured.name === 'V2') return configured
  const moved = v2()
  const current = () => (move()?.isCommitted ? moved : configured)
  return {
    ...configured,
    checkKeys(requestVersion, kind, command, keys) {
      current().checkKeys(requestVersion, kind, command, keys)
      if (kind !== 'txn' || !move()?.isMigrating || command === 'get' || command === 'batch_get') return
      for (const key of keys) if (!isTidbKey(key)) throw new TxnDuringMigrationError(command, key)
    },
    checkRanges(requestVersion, kind, command, ranges) {
      current().checkRanges(requestVersion, kind, command, ranges)
      if (command === 'delete_range' && move()?.isMigrating) for (const range of ranges) checkRangeDeletion(range)
    },
    encodeRawKey: (key) => current().encodeRawKey(key),
  }
}

/** During the migration, a range deletion outside TiDB's keys could remove copies. @throws TxnDuringMigrationError */
export function checkRangeDeletion(range: RequestRange): void {
  if (rangeModeOf(range) !== 'tidb') throw new TxnDuringMigrationError('a range deletion', range.start)
}

/** The version from which a store moves. One that has API V2 already only removes the old data. */
export function formerVersion(configured: ApiVersion): ApiVersion {
  return configured.name === 'V2' ? v1() : configured
}

/**
 * The version whose garbage a store collects. As long as a move goes on, old raw keys lie among the versions of API V2 and could be taken for
 * some. So until its end, only the garbage of transactions is collected, which both versions keep in the same form.
 */
export function collectedVersion(
  configured: ApiVersion,
  move: { readonly isFinished: boolean } | undefined,
): ApiVersion {
  if (move === undefined) return configured
  return move.isFinished ? v2() : formerVersion(configured)
}
