import type { KeyRange, StoreId } from '@stratakv/core'
import * as v from 'valibot'
import type { ClusterView } from './cluster-view.ts'
import { InvalidSchedulerError, schedulerStoreNotFoundError, storeNotFoundError } from './errors.ts'
import { anyJsonObject, jsonInteger } from './json-validation.ts'
import type { SchedulerSettings } from './scheduler.ts'
import { allKeysJson, parseKeyRanges, parseSetting } from './scheduler-settings.ts'

/** A store in the settings of evict-leader or grant-leader, with the key ranges that the scheduler applies to. */
export interface StoreRanges {
  readonly id: StoreId
  readonly ranges: readonly KeyRange[]
}

/** Maximum number of stores per scheduler. */
const maxStores = 1000

/** The settings field that maps store ids to key ranges, as in PD. */
const storeRangesField = 'store-id-ranges'

const storeIdText = v.pipe(
  v.string(),
  v.regex(/^[1-9]\d{0,14}$/, ({ input }) => `"${input}" is not a valid store id`),
)

/** Reads the stores and their key ranges from saved settings, sorted by store id. @throws InvalidSchedulerError */
export function parseStoreRanges(scheduler: string, settings: SchedulerSettings): StoreRanges[] {
  const json = parseSetting(scheduler, anyJsonObject('missing store id'), settings[storeRangesField])
  const stores = Object.entries(json).map(
    ([key, value]): StoreRanges => ({
      id: Number(parseSetting(scheduler, storeIdText, key)),
      ranges: parseKeyRanges(scheduler, value, `store ${key} should have a list of key ranges`),
    }),
  )
  if (stores.length === 0) throw new InvalidSchedulerError(scheduler, 'missing store id')
  if (stores.length > maxStores) throw new InvalidSchedulerError(scheduler, `at most ${maxStores} stores are allowed`)
  return stores.sort((left, right) => left.id - right.id)
}

/**
 * Parses and checks the store id in a request such as `{"store_id": 4}`.
 * @throws InvalidSchedulerError, PD_STORE_NOT_FOUND
 */
export function parseRequestedStoreId(scheduler: string, request: SchedulerSettings, view: ClusterView): StoreId {
  const id = parseSetting(scheduler, jsonInteger('missing store id'), request.store_id)
  if (view.store(id) === undefined) throw storeNotFoundError(id)
  return id
}

/** Adds a store to the settings. An existing store keeps its ranges unless new ones are given. */
export function withStore(current: SchedulerSettings, id: StoreId, ranges: unknown): SchedulerSettings {
  const existing = (current[storeRangesField] ?? {}) as SchedulerSettings
  return {
    ...current,
    [storeRangesField]: { ...existing, [String(id)]: ranges ?? existing[String(id)] ?? [allKeysJson] },
  }
}

/**
 * Returns a copy of the settings without the given store.
 * @returns undefined if it was the last store
 * @throws PD_SCHEDULER_STORE_NOT_FOUND
 */
export function withoutStore(current: SchedulerSettings, id: StoreId): SchedulerSettings | undefined {
  const { [String(id)]: removed, ...remaining } = (current[storeRangesField] ?? {}) as SchedulerSettings
  if (removed === undefined) throw schedulerStoreNotFoundError()
  return Object.keys(remaining).length === 0 ? undefined : { ...current, [storeRangesField]: remaining }
}
