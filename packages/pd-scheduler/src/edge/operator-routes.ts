import { equalBytes, fromHex, type RegionId, type StoreId } from '@stratakv/core'
import { goDuration } from '../go-duration.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { RegionState } from '../region-state.ts'
import type { OperatorRecord } from '../schedule/operator.ts'
import { isVoter } from '../schedule/operator-step.ts'
import { storeIds } from '../schedule/region-health.ts'
import { wholeOf } from './http-parameters.ts'
import { HttpError, type Route, type RouteCall } from './http-routes.ts'
import { type JsonObject, jsonObjectIn } from './json-body.ts'
import { scattered } from './region-change-routes.ts'

/**
 * Routes for `pd-ctl operator`: show, add and cancel. Invalid requests get status 400; a missing operator gets 500, as
 * in PD.
 */
export function operatorRoutes(pd: EmbeddedPlacementDriver): Route[] {
  const { scheduler } = pd
  return [
    {
      method: 'GET',
      path: '/operators',
      answer: ({ query }) => {
        const kinds = query.getAll('kind')
        const shown = scheduler.book.runningRecords()
        return shown.filter(({ kind }) => kinds.length === 0 || kinds.includes(kind)).map(formatOperator)
      },
    },
    {
      method: 'GET',
      path: '/operators/records',
      answer: ({ query }) => {
        const fromMs = (wholeOf(query, 'from') ?? 0) * 1000
        return scheduler
          .records()
          .filter((record) => (finishedUnixMs(record) ?? 0) >= Math.max(1, fromMs))
          .map(formatEnded)
      },
    },
    {
      method: 'GET',
      path: '/operators/{id}',
      answer: (call) => {
        const record = scheduler.record(idOf(call))
        if (record === undefined) throw new HttpError(500, 'operator not found')
        return `status: ${statusNames[record.status]}, operator: ${formatOperator(record)}`
      },
    },
    {
      method: 'DELETE',
      path: '/operators/{id}',
      answer: (call) => {
        if (!scheduler.cancel(idOf(call))) throw new HttpError(500, 'operator not found')
        return 'The pending operator is canceled.'
      },
    },
    {
      method: 'POST',
      path: '/operators',
      answer: ({ body }) => {
        const wish = jsonObjectIn(body)
        if (wish.name === 'scatter-regions') {
          return { 'processed-percentage': scattered(pd, wish, 'region_ids').percentage, error: '' }
        }
        if (!create(pd, wish)) throw new HttpError(500, obstacle(pd, wish))
        return 'The operator is created.'
      },
    },
  ]
}

const statusNames = {
  running: 'RUNNING',
  success: 'SUCCESS',
  timeout: 'TIMEOUT',
  cancelled: 'CANCEL',
  replaced: 'REPLACE',
} as const

/** When the operator finished; `undefined` while it is running. */
export function finishedUnixMs({ startedUnixMs, startedAt, finishedAt }: OperatorRecord): number | undefined {
  return finishedAt === undefined ? undefined : startedUnixMs + finishedAt - startedAt
}

function formatEnded(record: OperatorRecord): string {
  const finishedMs = finishedUnixMs(record) ?? record.startedUnixMs
  const duration = goDuration(finishedMs - record.startedUnixMs)
  return `${formatOperator(record)} (finishAt:${new Date(finishedMs).toISOString()}, duration:${duration})`
}

/** Formats an operator as PD does, followed by the reason if it failed. */
export function formatOperator(record: OperatorRecord): string {
  const { reason, brief, kind, regionId, epoch, startedUnixMs, stepIndex, steps, status, why } = record
  const started = new Date(startedUnixMs).toISOString()
  const list = steps.map((step) => `{${step}}`).join(', ')
  const end = status === 'running' ? '' : status === 'success' ? ' finished' : ` ${status}${why && `: ${why}`}`
  return (
    `${reason} {${brief}} (kind:${kind}, region:${regionId}(${epoch.version}, ${epoch.confVer}), createAt:${started}, ` +
    `startAt:${started}, currentStep:${stepIndex}, size:${record.sizeMiB}, steps:[${list}])${end}`
  )
}

/** Explains why a valid operator could not be started. */
function obstacle({ scheduler }: EmbeddedPlacementDriver, wish: JsonObject): string {
  const id = number(wish, wish.name === 'merge-region' ? 'source_region_id' : 'region_id')
  if (scheduler.book.running(id) !== undefined) return `region ${id} already has an operator`
  if (!scheduler.hears(id)) return `the leader of region ${id} has no heartbeat stream to PD`
  return 'the region already has the requested placement, or a store has reached its store-limit'
}

/**
 * Starts the operator that `request` describes.
 * @returns false if it cannot start now
 * @throws HttpError if the request is invalid
 */
function create(pd: EmbeddedPlacementDriver, wish: JsonObject): boolean {
  const { scheduler } = pd
  const name = String(wish.name)
  if (name === 'merge-region') {
    const [source, target] = [regionOf(pd, wish, 'source_region_id'), regionOf(pd, wish, 'target_region_id')]
    if (!meet(source, target)) throw new HttpError(400, 'the two regions are not adjacent')
    return scheduler.merge(source.region.id, target.region.id)
  }
  const state = regionOf(pd, wish, 'region_id')
  const { id } = state.region
  const all = storeIds(state.region.peers)
  const held = storeIds(state.region.peers.filter(isVoter))
  const place = (voters: readonly StoreId[], leader?: StoreId, learners?: readonly StoreId[]) =>
    scheduler.place(id, `admin-${name}`, voters, leader, learners)
  switch (name) {
    case 'transfer-leader':
      return place(held, holder(held, number(wish, 'to_store_id')))
    case 'add-peer':
      return place([...held, free(pd, held, number(wish, 'store_id'))])
    case 'add-learner': {
      const learners = all.filter((store) => !held.includes(store))
      return place(held, undefined, [...learners, free(pd, all, number(wish, 'store_id'))])
    }
    case 'remove-peer': {
      const left = without(all, number(wish, 'store_id'))
      const voters = left.filter((store) => held.includes(store))
      return place(
        voters,
        undefined,
        left.filter((store) => !held.includes(store)),
      )
    }
    case 'transfer-peer':
      return place([...without(held, number(wish, 'from_store_id')), free(pd, held, number(wish, 'to_store_id'))])
    case 'transfer-region': {
      const stores = numbers(wish, 'to_store_ids')
      for (const store of stores) if (!all.includes(store)) free(pd, all, store)
      const roles = rolesOf(wish, stores.length)
      if (roles === undefined) return place(stores)
      const learners = stores.filter((_, index) => roles[index] === 'learner')
      const leader = stores.find((_, index) => roles[index] === 'leader')
      const voters = stores.filter((store) => !learners.includes(store))
      if (voters.length === 0) throw new HttpError(400, 'a region needs at least one voter')
      return place(voters, leader, learners)
    }
    case 'split-region':
      return scheduler.split(id, policyOf(wish), keysOf(wish))
    case 'scatter-region':
      return scheduler.scatter([id], String(wish.group ?? '')).length === 0
    default:
      throw new HttpError(400, `unknown operator ${name}`)
  }
}

function number(wish: JsonObject, name: string): number {
  const value = wish[name]
  if (typeof value !== 'number' || !Number.isSafeInteger(value)) throw new HttpError(400, `${name} should be a number`)
  return value
}

function numbers(wish: JsonObject, name: string): number[] {
  const value = wish[name]
  if (!Array.isArray(value) || value.length === 0 || !value.every(Number.isSafeInteger))
    throw new HttpError(400, `${name} should be a list of numbers`)
  return [...new Set(value as number[])]
}

function regionOf(pd: EmbeddedPlacementDriver, wish: JsonObject, name: string): RegionState {
  const id: RegionId = number(wish, name)
  const state = pd.regions.byId(id)
  if (state === undefined) throw new HttpError(400, `region ${id} not found`)
  return state
}

function holder(held: readonly StoreId[], id: StoreId): StoreId {
  if (!held.includes(id)) throw new HttpError(400, `region has no such peer in store ${id}`)
  return id
}

function free(pd: EmbeddedPlacementDriver, held: readonly StoreId[], id: StoreId): StoreId {
  const record = pd.storeRecord(id)
  if (record === undefined || record.meta.state === 'tombstone') throw new HttpError(400, `store ${id} not found`)
  if (held.includes(id)) throw new HttpError(400, `region already has a peer in store ${id}`)
  return id
}

function without(held: readonly StoreId[], id: StoreId): StoreId[] {
  holder(held, id)
  return held.filter((other) => other !== id)
}

const peerRoles = ['leader', 'voter', 'follower', 'learner'] as const

/** One role per store. `undefined` if the request has no roles, in which case all peers are voters. */
function rolesOf({ peer_roles: roles }: JsonObject, count: number): (typeof peerRoles)[number][] | undefined {
  if (roles === undefined || roles === null) return undefined
  const isSound = Array.isArray(roles) && roles.length === count && roles.every((role) => peerRoles.includes(role))
  if (!isSound) throw new HttpError(400, `peer_roles must have one of ${peerRoles.join(', ')} for each store`)
  return roles
}

const policies = { scan: 'scan', approximate: 'approximate', usekey: 'use-keys' } as const

function policyOf(wish: JsonObject): 'scan' | 'approximate' | 'use-keys' {
  const name = String(wish.policy ?? 'scan').toLowerCase()
  if (name === 'scan' || name === 'approximate' || name === 'usekey') return policies[name]
  throw new HttpError(400, `policy must be scan, approximate or usekey, got ${name}`)
}

function keysOf({ keys = [] }: JsonObject): Uint8Array[] {
  if (!Array.isArray(keys)) throw new HttpError(400, 'keys should be a list of hex strings')
  try {
    return keys.map((key) => fromHex(String(key)))
  } catch {
    throw new HttpError(400, 'keys should be a list of hex strings')
  }
}

function meet({ region: left }: RegionState, { region: right }: RegionState): boolean {
  const follows = (before: Uint8Array, after: Uint8Array) => before.length > 0 && equalBytes(before, after)
  return follows(left.endKey, right.startKey) || follows(right.endKey, left.startKey)
}

function idOf(call: RouteCall): RegionId {
  const text = call.parameter('id')
  if (!/^\d{1,15}$/.test(text)) throw new HttpError(400, `"${text}" is not a valid id`)
  return Number(text)
}
