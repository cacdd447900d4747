import type { MigrationState } from '@stratakv/api-v2'
import type { ClusterRecords, PlacementDriver, StoreId } from '@stratakv/core'

/** The state of a cluster that has never been migrated. */
export const initialMigrationState: MigrationState = { phase: 'none', step: 0, move: 0 }

/** The activity of a client that has sent API V1 raw requests. */
export interface V1ClientActivity {
  /** `host:port`, or `in-process` for calls within the process of the store. */
  readonly address: string
  /** The client's idle time when the report was written, in seconds. */
  readonly silentSeconds: number
}

/** One store's migration progress. Stored as JSON in PD. */
export interface StoreReport {
  /**
   * The latest `MigrationState.step` that the store has applied. All requests and background work that the store
   * started in earlier steps have finished.
   */
  readonly step: number
  /**
   * Hex-encoded start and end keys of the ranges for which the store has completed the work of this step. A completed
   * range stays complete for the rest of the step, even if its regions change leaders. The exception is the `copying`
   * phase, in which client writes can make a range pending again.
   */
  readonly done: readonly (readonly [start: string, end: string])[]
  /** The most recent API V1 raw clients, latest first. */
  readonly v1Callers: readonly V1ClientActivity[]
  /** How long this store has been monitoring API V1 raw requests, in seconds. */
  readonly watchedSeconds: number
  /** Number of keys that this store has compared with their API V2 copies since it started. */
  readonly comparedCount: number
  /** Number of API V2 copies that this store has written. */
  readonly copiedCount: number
  /** Number of recently written keys that must be copied again. */
  readonly waitingCount: number
  /** A hex-encoded sample of the keys that block the migration because they cannot be migrated. */
  readonly obstacles: readonly string[]
}

/** Prefix of the PD records that hold the state and the reports. Part of the stored format. */
export const migrationRecordPrefix = '/stratakv/api-move/'
const reportPrefix = `${migrationRecordPrefix}stores/`
/**
 * Prefix of the records in which stores announce that they have the `api-migration` module. Each holds the start
 * time of the store's process, so it becomes invalid when the store restarts without the module.
 */
const announcementPrefix = '/stratakv/api-migration-module/'

export function storeReportName(storeId: StoreId): string {
  return `${reportPrefix}${storeId}`
}

/** Returns the store ID in a report's record name, or `undefined` if the record is not a report. */
export function storeIdOfReport(recordName: string): StoreId | undefined {
  return recordName.startsWith(reportPrefix) ? Number(recordName.slice(reportPrefix.length)) : undefined
}

/** Records in PD that the store has the `api-migration` module. The record is valid until the store restarts. */
export async function announceModule(records: ClusterRecords, storeId: StoreId, startTimestamp: number): Promise<void> {
  const [name, text] = [`${announcementPrefix}${storeId}`, `${startTimestamp}`]
  for (;;) {
    const record = (await records.read(name)).find((each) => each.name === name)
    if (record?.text === text || (await records.replace(name, record?.revision ?? 0, text))) return
  }
}

/**
 * Describes each store that has not announced the module since it last started. This only gives the user an early
 * error. Safety does not depend on it: such a store writes no `StoreReport`, so the migration cannot leave `preparing`.
 */
export async function describeStoresWithoutModule(
  records: ClusterRecords,
  placementDriver: Pick<PlacementDriver, 'stores'>,
): Promise<string[]> {
  const stores = await placementDriver.stores({ includeTombstones: false })
  const announced = new Map((await records.read(announcementPrefix)).map(({ name, text }) => [name, text]))
  return stores
    .filter(({ id, startTimestamp }) => announced.get(`${announcementPrefix}${id}`) !== `${startTimestamp}`)
    .map(({ id, address }) => `store ${id} (${address}) lacks the module api-migration: restart it with apiMigration()`)
}
