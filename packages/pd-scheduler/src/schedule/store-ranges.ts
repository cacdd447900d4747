import type { KeyRange, StoreId } from '@stratakv/core'
import { InvalidSchedulerError, SchedulerStoreNotFoundError, StoreNotFoundError } from '../errors.ts'
import type { SchedulerSettings } from './cluster-scheduler.ts'
import type { ClusterView } from './cluster-view.ts'
import { allKeysJson, type KeyRangeJson, keyRangesOf } from './key-range-json.ts'

/** A store in the settings of evict-leader or grant-leader, with the key ranges that the scheduler applies to. */
export interface StoreRanges {
  readonly id: StoreId
  readonly ranges: readonly KeyRange[]
}

/** Maximum number of stores per scheduler. */
const maxStores = 1000

/** The settings field that maps store ids to key ranges, as in PD. */
const field = 'store-id-ranges'

type StoreRangesJson = Readonly<Record<string, readonly KeyRangeJson[]>>

/** Reads the stores and their key ranges from saved settings, in order of the stores' ids. @throws InvalidSchedulerError */
export function storeRangesOf(scheduler: string, settings: SchedulerSettings): StoreRanges[] {
  const given = settings[field]
  if (typeof given !== 'object' || given === null) throw new InvalidSchedulerError(scheduler, 'missing store id')
  const stores = Object.entries(given).map(([key, value]): StoreRanges => {
    const ranges = keyRangesOf(value)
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
export function requestedStore(scheduler: string, request: SchedulerSettings, view: ClusterView): StoreId {
  const id = request.store_id
  if (typeof id !== 'number' || !Number.isSafeInteger(id))
    throw new InvalidSchedulerError(scheduler, 'missing store id')
  if (view.store(id) === undefined) throw new StoreNotFoundError(id)
  return id
}

/** Adds a store to the settings. An existing store keeps its ranges unless new ones are given. */
export function withStore(current: SchedulerSettings, id: StoreId, ranges: unknown): SchedulerSettings {
  const known = (current[field] ?? {}) as StoreRangesJson
  return { ...current, [field]: { ...known, [String(id)]: ranges ?? known[String(id)] ?? [allKeysJson] } }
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
  const { [String(id)]: removed, ...left } = (current[field] ?? {}) as StoreRangesJson
  if (removed === undefined) throw new SchedulerStoreNotFoundError(scheduler, id)
  return Object.keys(left).length === 0 ? undefined : { ...current, [field]: left }
}
