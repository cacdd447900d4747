import { equalBytes, keyInRange, type RegionId, type RegionRange, type StoreId } from '@stratakv/core'
import { fromHex } from '@stratakv/core/internal'
import type { RegionState } from '@stratakv/pd-scheduler'
import {
  formatGoDuration,
  isRegionHealthy,
  isVoter,
  jsonInteger,
  type OperatorRecord,
  storeIds,
} from '@stratakv/pd-scheduler/internal'
import * as v from 'valibot'
import { isKeyspaceLabelRuleId } from '../keyspace-boundaries.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { idParameter, integerQueryParameter } from './http-parameters.ts'
import { HttpError, type Route } from './http-routes.ts'
import { type JsonObject, parseJsonObjectBody, validate } from './json-body.ts'
import { scatterRegions } from './region-change-routes.ts'

/**
 * Routes for `pd-ctl operator`: show, add and cancel. Invalid requests get status 400; a missing operator gets 500, as
 * in PD.
 */
export function operatorRoutes(pd: EmbeddedPlacementDriver): Route[] {
  const { coordinator } = pd
  return [
    {
      method: 'GET',
      path: '/operators',
      handle: ({ query }) => {
        const kinds = query.getAll('kind')
        const running = coordinator.operators.runningRecords()
        return running.filter(({ kind }) => kinds.length === 0 || kinds.includes(kind)).map(formatOperator)
      },
    },
    {
      method: 'GET',
      path: '/operators/records',
      handle: ({ query }) => {
        const fromMs = (integerQueryParameter(query, 'from') ?? 0) * 1000
        return coordinator
          .records()
          .filter((record) => (finishedUnixMs(record) ?? 0) >= Math.max(1, fromMs))
          .map(formatFinishedOperator)
      },
    },
    {
      method: 'GET',
      path: '/operators/:id',
      handle: (request) => {
        const record = coordinator.record(idParameter(request))
        if (record === undefined) throw new HttpError(500, 'operator not found')
        return `status: ${statusNames[record.status]}, operator: ${formatOperator(record)}`
      },
    },
    {
      method: 'DELETE',
      path: '/operators/:id',
      handle: (request) => {
        if (!coordinator.cancel(idParameter(request))) throw new HttpError(500, 'operator not found')
        return 'The pending operator is canceled.'
      },
    },
    {
      method: 'POST',
      path: '/operators',
      handle: ({ body }) => {
        const request = parseJsonObjectBody(body)
        if (request.name === 'scatter-regions') {
          return { 'processed-percentage': scatterRegions(pd, request, 'region_ids').percentage, error: '' }
        }
        if (!startOperator(pd, request)) throw new HttpError(500, describeStartFailure(pd, request))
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

function formatFinishedOperator(record: OperatorRecord): string {
  const finishedMs = finishedUnixMs(record) ?? record.startedUnixMs
  const duration = formatGoDuration(finishedMs - record.startedUnixMs)
  return `${formatOperator(record)} (finishAt:${new Date(finishedMs).toISOString()}, duration:${duration})`
}

/** Formats an operator as PD does. If the operator failed, the failure reason is appended. */
function formatOperator(record: OperatorRecord): string {
  const { desc, brief, kind, regionId, epoch, startedUnixMs, stepIndex, steps, status, failureReason } = record
  const started = new Date(startedUnixMs).toISOString()
  const stepsText = steps.map((step) => `{${step}}`).join(', ')
  const statusSuffix =
    status === 'running'
      ? ''
      : status === 'success'
        ? ' finished'
        : ` ${status}${failureReason && `: ${failureReason}`}`
  return (
    `${desc} {${brief}} (kind:${kind}, region:${regionId}(${epoch.version}, ${epoch.confVer}), createAt:${started}, ` +
    `startAt:${started}, currentStep:${stepIndex}, size:${record.sizeMiB}, steps:[${stepsText}])${statusSuffix}`
  )
}

function keyspaceOf({ regionLabels }: EmbeddedPlacementDriver, { region }: RegionState): string | undefined {
  const contains = ({ startKey, endKey }: RegionRange) => keyInRange(region.startKey, startKey, endKey)
  return regionLabels.all().find(({ id, ranges }) => isKeyspaceLabelRuleId(id) && ranges.some(contains))?.id
}

/** Explains why a valid operator could not be started. */
function describeStartFailure({ coordinator }: EmbeddedPlacementDriver, request: JsonObject): string {
  const id = integerField(request, request.name === 'merge-region' ? 'source_region_id' : 'region_id')
  if (coordinator.operators.running(id) !== undefined) return `region ${id} already has an operator`
  if (!coordinator.canDispatch(id)) return `the leader of region ${id} has no heartbeat stream to PD`
  return 'the region already has the requested placement, or a store has reached its store-limit'
}

/**
 * Starts the operator that `request` describes.
 * @returns false if it cannot start now
 * @throws HttpError if the request is invalid
 */
function startOperator(pd: EmbeddedPlacementDriver, request: JsonObject): boolean {
  const { coordinator } = pd
  const name = String(request.name)
  if (name === 'merge-region') {
    const [source, target] = [findRegion(pd, request, 'source_region_id'), findRegion(pd, request, 'target_region_id')]
    if (!areAdjacent(source, target)) throw new HttpError(400, 'the two regions are not adjacent')
    if (keyspaceOf(pd, source) !== keyspaceOf(pd, target))
      throw new HttpError(400, 'the two regions are not in the same keyspace')
    for (const state of [source, target]) requireHealthyPeers(state)
    return coordinator.merge(source.region.id, target.region.id)
  }

  const state = findRegion(pd, request, 'region_id')
  const { id } = state.region
  const peerStores = storeIds(state.region.peers)
  const voterStores = storeIds(state.region.peers.filter(isVoter))
  const relocate = (voters: readonly StoreId[], leader?: StoreId, learners?: readonly StoreId[]) =>
    coordinator.relocate(id, `admin-${name}`, voters, leader, learners)

  switch (name) {
    case 'transfer-leader':
      return relocate(voterStores, requirePeerOn(voterStores, integerField(request, 'to_store_id')))
    case 'add-peer':
      return relocate([...voterStores, requireNoPeerOn(pd, voterStores, integerField(request, 'store_id'))])
    case 'add-learner': {
      const learners = peerStores.filter((store) => !voterStores.includes(store))
      return relocate(voterStores, undefined, [
        ...learners,
        requireNoPeerOn(pd, peerStores, integerField(request, 'store_id')),
      ])
    }
    case 'remove-peer': {
      const remaining = withoutStore(peerStores, integerField(request, 'store_id'))
      const voters = remaining.filter((store) => voterStores.includes(store))
      return relocate(
        voters,
        undefined,
        remaining.filter((store) => !voterStores.includes(store)),
      )
    }
    case 'transfer-peer':
      return relocate([
        ...withoutStore(voterStores, integerField(request, 'from_store_id')),
        requireNoPeerOn(pd, voterStores, integerField(request, 'to_store_id')),
      ])
    case 'transfer-region': {
      const stores = integerListField(request, 'to_store_ids')
      for (const store of stores) if (!peerStores.includes(store)) requireNoPeerOn(pd, peerStores, store)
      const roles = parsePeerRoles(request, stores.length)
      if (roles === undefined) return relocate(stores)
      const learners = stores.filter((_, index) => roles[index] === 'learner')
      const leader = stores.find((_, index) => roles[index] === 'leader')
      const voters = stores.filter((store) => !learners.includes(store))
      if (voters.length === 0) throw new HttpError(400, 'a region needs at least one voter')
      return relocate(voters, leader, learners)
    }
    case 'split-region':
      return coordinator.split(id, validate(splitPolicy, request.policy), validate(splitKeys, request.keys))
    case 'scatter-region':
      return coordinator.scatter([id], String(request.group ?? '')).length === 0
    default:
      throw new HttpError(400, `unknown operator ${name}`)
  }
}

function integerField(request: JsonObject, name: string): number {
  return validate(jsonInteger(`${name} should be a number`), request[name])
}

function integerListField(request: JsonObject, name: string): number[] {
  const message = `${name} should be a list of numbers`
  return [...new Set(validate(v.pipe(v.array(jsonInteger(message), message), v.nonEmpty(message)), request[name]))]
}

function findRegion(pd: EmbeddedPlacementDriver, request: JsonObject, name: string): RegionState {
  const id: RegionId = integerField(request, name)
  const state = pd.regions.byId(id)
  if (state === undefined) throw new HttpError(400, `region ${id} not found`)
  return state
}

/**
 * Rejects the merge of a region with a pending or down peer, as PD does (server/handler.go, AddMergeRegionOperator). The
 * leader would wait for that peer, and until the operator timed out, no checker could replace it.
 */
function requireHealthyPeers(state: RegionState): void {
  if (!isRegionHealthy(state)) throw new HttpError(500, `region ${state.region.id} has abnormal peer`)
}

function requirePeerOn(peerStores: readonly StoreId[], id: StoreId): StoreId {
  if (!peerStores.includes(id)) throw new HttpError(400, `region has no such peer in store ${id}`)
  return id
}

function requireNoPeerOn(pd: EmbeddedPlacementDriver, peerStores: readonly StoreId[], id: StoreId): StoreId {
  const record = pd.storeRecord(id)
  if (record === undefined || record.meta.state === 'tombstone') throw new HttpError(400, `store ${id} not found`)
  if (peerStores.includes(id)) throw new HttpError(400, `region already has a peer in store ${id}`)
  return id
}

function withoutStore(peerStores: readonly StoreId[], id: StoreId): StoreId[] {
  requirePeerOn(peerStores, id)
  return peerStores.filter((other) => other !== id)
}

const peerRoles = ['leader', 'voter', 'follower', 'learner'] as const

/** One role per store. `undefined` if the request has no roles, in which case all peers are voters. */
function parsePeerRoles({ peer_roles: roles }: JsonObject, count: number) {
  const schema = v.optional(v.pipe(v.array(v.picklist(peerRoles)), v.length(count)))
  return validate(
    v.message(schema, `peer_roles must have one of ${peerRoles.join(', ')} for each store`),
    roles ?? undefined,
  )
}

const splitPolicy = v.pipe(
  v.nullish(v.string('policy must be a string'), 'scan'),
  v.toLowerCase(),
  v.picklist(
    ['scan', 'approximate', 'usekey'],
    ({ input }) => `policy must be scan, approximate or usekey, got ${input}`,
  ),
  v.transform((name) => (name === 'usekey' ? 'use-keys' : name)),
)
const hexKey = v.pipe(v.string(), v.regex(/^([0-9a-f]{2})*$/i), v.transform(fromHex))
const splitKeys = v.message(v.optional(v.array(hexKey), []), 'keys should be a list of hex strings')

function areAdjacent({ region: left }: RegionState, { region: right }: RegionState): boolean {
  const isSharedBoundary = (endKey: Uint8Array, startKey: Uint8Array) =>
    endKey.length > 0 && equalBytes(endKey, startKey)
  return isSharedBoundary(left.endKey, right.startKey) || isSharedBoundary(right.endKey, left.startKey)
}
