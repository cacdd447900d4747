import type { KeyRange, StoreId } from '@stratakv/core'
import { InvalidSchedulerError, SchedulerStoreNotFoundError, StoreNotFoundError } from '../errors.ts'
import type { SchedulerSettings } from './cluster-scheduler.ts'
import type { ClusterView } from './cluster-view.ts'
import { allKeysJson, type KeyRangeJson, parseKeyRanges } from './key-range-json.ts'

/** A store in the settings of evict-leader or grant-leader, with the key ranges that the scheduler applies to. */
export interface StoreRanges {
  readonly id: StoreId
  readonly ranges: readonly KeyRange[]
}

/** Maximum number of stores per scheduler. */
const maxStores = 1000

/** The settings field that maps store ids to key ranges, as in PD. */
const storeRangesField = 'store-id-ranges'

type StoreRangesJson = Readonly<Record<string, readonly KeyRangeJson[]>>

/** Reads the stores and their key ranges from saved settings, in order of the stores' ids. @throws InvalidSchedulerError */
export function parseStoreRanges(scheduler: string, settings: SchedulerSettings): StoreRanges[] {
  const json = settings[storeRangesField]
  if (typeof json !== 'object' || json === null) throw new InvalidSchedulerError(scheduler, 'missing store id')
  const stores = Object.entries(json).map(([key, value]): StoreRanges => {
    const ranges = parseKeyRanges(value)
    if (!/^[1-9]\d{0,14}$/.test(key)) throw new InvalidSchedulerError(scheduler, `"${key}" is not a valid store id`)
    if (ranges === undefined)
      throw new InvalidSchedulerError(scheduler, `store ${key} should have a list of key ranges`)
    return { id: Number(key), ranges }
  })
  if (stores.length === 0) throw new InvalidSchedulerError(scheduler, 'missing store id')
  if (stores.length > maxStores) throw new InvalidSchedulerError(scheduler, `at most ${maxStores} stores are allowed`)
  return stores.sort((left, right) => left.id - right.id)
}

/**
 * Parses and checks the store id in a request such as `{"store_id": 4}`. @throws InvalidSchedulerError,
 * StoreNotFoundError
 */
export function parseRequestedStoreId(scheduler: string, request: SchedulerSettings, view: ClusterView): StoreId {
  const id = request.store_id
  if (typeof id !== 'number' || !Number.isSafeInteger(id))
    throw new InvalidSchedulerError(scheduler, 'missing store id')
  if (view.store(id) === undefined) throw new StoreNotFoundError(id)
  return id
}

/** Adds a store to the settings. An existing store keeps its ranges unless new ones are given. */
export function withStore(current: SchedulerSettings, id: StoreId, ranges: unknown): SchedulerSettings {
  const existing = (current[storeRangesField] ?? {}) as StoreRangesJson
  return {
    ...current,
    [storeRangesField]: { ...existing, [String(id)]: ranges ?? existing[String(id)] ?? [allKeysJson] },
  }
}

/**
 * Returns a copy of the settings without the given store. @returns undefined if it was the last store @throws
 * SchedulerStoreNotFoundError
 */
export function withoutStore(
  scheduler: string,
  current: SchedulerSettings,
  id: StoreId,
): SchedulerSettings | undefined {
  const { [String(id)]: removed, ...remaining } = (current[storeRangesField] ?? {}) as StoreRangesJson
  if (removed === undefined) throw new SchedulerStoreNotFoundError(scheduler, id)
  return Object.keys(remaining).length === 0 ? undefined : { ...current, [storeRangesField]: remaining }
}
