import type { StoreId } from '@stratakv/core'
import { anyJsonObject, type StoreLimitType, storeNotFoundError } from '@stratakv/pd-scheduler/internal'
import * as v from 'valibot'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { StoreRecord } from '../stores.ts'
import { storeJson } from './http-json.ts'
import { idParameter, integerQueryParameter, withHttpErrors } from './http-parameters.ts'
import { HttpError, type Route, type RouteRequest } from './http-routes.ts'
import { type JsonObject, parseBodyFields, parseJsonObjectBody, validate, withInput } from './json-body.ts'
import type { Json } from './json-format.ts'

const allLimitTypes: readonly StoreLimitType[] = ['add-peer', 'remove-peer']
const weightSchema = v.message(v.pipe(v.number(), v.minValue(0)), withInput('{field} must be a non-negative number'))
const rateSchema = v.pipe(v.number(), v.gtValue(0))

/** Routes for `pd-ctl store` and `pd-ctl label` (pd v6.1.0, server/api/store.go and label.go). */
export function storeRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    {
      method: 'GET',
      path: '/stores',
      handle: ({ query }) => storesJson(pd, findStoresByState(pd, query.getAll('state'))),
    },
    {
      method: 'DELETE',
      path: '/stores/remove-tombstone',
      handle: async () => {
        await withHttpErrors(pd.removeTombstones())
        return 'Remove tombstone successfully.'
      },
    },
    { method: 'GET', path: '/store/:id', handle: (request) => storeJson(pd, findStore(pd, request)) },
    {
      method: 'DELETE',
      path: '/store/:id',
      handle: async (request) => {
        await withHttpErrors(pd.removeStore(idParameter(request), { force: request.query.has('force') }))
        return 'The store is set as Offline.'
      },
    },
    {
      method: 'POST',
      path: '/store/:id/state',
      handle: async (request) => {
        const state = request.query.get('state') ?? ''
        if (!/^(up|offline)$/i.test(state)) throw new HttpError(400, `state must be Up or Offline, got "${state}"`)
        const id = idParameter(request)
        await withHttpErrors(
          state.toLowerCase() === 'up' ? pd.cancelStoreRemoval(id) : pd.removeStore(id, { force: false }),
        )
        return "The store's state is updated."
      },
    },
    {
      method: 'POST',
      path: '/store/:id/label',
      handle: async (request) => {
        const labels = parseLabels(parseJsonObjectBody(request.body))
        await withHttpErrors(pd.setStoreLabels(idParameter(request), labels, { replace: request.query.has('force') }))
        return "The store's label is updated."
      },
    },
    {
      method: 'POST',
      path: '/store/:id/weight',
      handle: async (request) => {
        const weights = parseBodyFields(request.body, { leader: weightSchema, region: weightSchema })
        await withHttpErrors(pd.setStoreWeights(idParameter(request), weights))
        return "The store's weight is updated."
      },
    },
    {
      method: 'POST',
      path: '/store/:id/limit',
      handle: async (request) => {
        const { id } = findStore(pd, request).meta
        await setLimits(pd, [id], request)
        return "The store's limit is updated."
      },
    },
    { method: 'GET', path: '/stores/limit', handle: ({ query }) => storeLimitsJson(pd, includesTombstones(query)) },
    {
      method: 'POST',
      path: '/stores/limit',
      handle: async (request) => {
        const { labels } = parseJsonObjectBody(request.body)
        await setLimits(
          pd,
          labels === undefined
            ? 'all'
            : findStoresByLabels(pd, parseLabels(validate(anyJsonObject('labels must be a JSON object'), labels))),
          request,
        )
        return 'Set store limit successfully.'
      },
    },
    { method: 'GET', path: '/labels', handle: () => allLabels(pd) },
    {
      method: 'GET',
      path: '/labels/stores',
      handle: ({ query }) => {
        const [name, value] = [regExpParameter(query, 'name'), regExpParameter(query, 'value')]
        const all = pd.storeRecords({ includeTombstones: false })
        return storesJson(
          pd,
          all.filter(({ meta }) => meta.labels.some((label) => name.test(label.key) && value.test(label.value))),
        )
      },
    },
  ]
}

/** The effective limits of each store, whether set explicitly or by default. */
export function storeLimitsJson(pd: EmbeddedPlacementDriver, includeTombstones = false): Json {
  const limits = pd.storeRecords({ includeTombstones }).map(({ meta: { id } }) => {
    return [id, { 'add-peer': pd.storeLimit(id, 'add-peer'), 'remove-peer': pd.storeLimit(id, 'remove-peer') }]
  })
  return Object.fromEntries(limits)
}

/**
 * Applies limits given in the format of {@link storeLimitsJson}. Unknown and tombstone stores are ignored.
 * @throws HttpError
 */
export async function changeStoreLimits(pd: EmbeddedPlacementDriver, limits: unknown): Promise<void> {
  const changes = Object.entries(Object(limits)).flatMap(([id, requested]) =>
    allLimitTypes.map((limitType) => {
      const rate: unknown = Object(requested)[limitType]
      const message = `store-limit must be greater than 0, got ${JSON.stringify(rate)} for store ${id}`
      return { id: Number(id), limitType, rate: validate(v.message(rateSchema, message), rate) }
    }),
  )
  for (const { id, limitType, rate } of changes) {
    const isLiveStore = pd.storeRecord(id) !== undefined && pd.storeRecord(id)?.meta.state !== 'tombstone'
    if (isLiveStore && pd.storeLimit(id, limitType) !== rate)
      await withHttpErrors(pd.setStoreLimit([id], limitType, rate))
  }
}

function storesJson(pd: EmbeddedPlacementDriver, records: readonly StoreRecord[]): Json {
  return { count: records.length, stores: records.map((record) => storeJson(pd, record)) }
}

const stateByNumber = { 0: 'up', 1: 'offline', 2: 'tombstone' } as const

/** @param states protobuf enum values; if empty, all states except tombstone */
function findStoresByState(pd: EmbeddedPlacementDriver, states: readonly string[]): StoreRecord[] {
  const requested = states.map((text) => {
    if (text === '0' || text === '1' || text === '2') return stateByNumber[text]
    throw new HttpError(400, `unknown store state "${text}"`)
  })
  return pd
    .storeRecords({ includeTombstones: requested.length > 0 })
    .filter(({ meta }) => requested.length === 0 || requested.includes(meta.state))
}

function findStore(pd: EmbeddedPlacementDriver, request: RouteRequest): StoreRecord {
  const id = idParameter(request)
  const record = pd.storeRecord(id)
  if (record === undefined) throw new HttpError(404, storeNotFoundError(id).message)
  return record
}

function parseLabels(body: JsonObject): { readonly key: string; readonly value: string }[] {
  return Object.entries(body).map(([key, value]) => ({
    key,
    value: validate(v.string(withInput(`label ${key} must be a string`)), value),
  }))
}

/** Sets store limits from a request. Its `type` field selects `add-peer` or `remove-peer`; if omitted, both are set. */
async function setLimits(
  pd: EmbeddedPlacementDriver,
  stores: readonly StoreId[] | 'all',
  { body, query }: RouteRequest,
): Promise<void> {
  const { rate, type } = parseBodyFields(body, {
    rate: v.message(rateSchema, withInput('rate must be a number greater than 0')),
    type: v.optional(v.picklist(allLimitTypes, withInput('type must be add-peer or remove-peer'))),
  })
  const limitTypes = type === undefined ? allLimitTypes : [type]
  const seconds = integerQueryParameter(query, 'ttlSecond') ?? 0
  if (seconds <= 0) {
    for (const limitType of limitTypes) await withHttpErrors(pd.setStoreLimit(stores, limitType, rate))
    return
  }
  if (stores !== 'all') throw new HttpError(400, 'ttlSecond is only supported when setting the limit of all stores')
  const settingNames = { 'add-peer': 'addPeerPerMinute', 'remove-peer': 'removePeerPerMinute' } as const
  const changes = Object.fromEntries(limitTypes.map((limitType) => [settingNames[limitType], rate]))
  await withHttpErrors(pd.settings.changeWithTtl(changes, seconds * 1000))
}

function includesTombstones(query: URLSearchParams): boolean {
  return query.get('include_tombstone') === 'true'
}

/** Stores that have all of these labels. */
function findStoresByLabels(pd: EmbeddedPlacementDriver, labels: readonly { key: string; value: string }[]): StoreId[] {
  return pd
    .storeRecords({ includeTombstones: false })
    .filter(({ meta }) =>
      labels.every(({ key, value }) => meta.labels.some((label) => label.key === key && label.value === value)),
    )
    .map(({ meta }) => meta.id)
}

/** All distinct labels. Keys and values are compared case-insensitively. */
function allLabels(pd: EmbeddedPlacementDriver): Json {
  const labels = pd.storeRecords({ includeTombstones: false }).flatMap(({ meta }) => meta.labels)
  const byText = new Map(labels.map(({ key, value }) => [`${key}=${value}`.toLowerCase(), { key, value }]))
  return [...byText.values()]
}

/** Compiles a query parameter to a case-insensitive regular expression. */
function regExpParameter(query: URLSearchParams, name: string): RegExp {
  const text = query.get(name) ?? ''
  try {
    return new RegExp(text, 'i')
  } catch {
    throw new HttpError(400, `${name} is not a valid regular expression: "${text}"`)
  }
}
