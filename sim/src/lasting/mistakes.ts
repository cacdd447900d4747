import { randomBelow, sleep, type Timer } from '@stratakv/core'
import { pick } from '../pick.ts'
import { boundaryKey } from '../world/region-keys.ts'
import type { FaultContext, LastingFault } from './faults.ts'
import { minuteMs } from './settings.ts'

// Mistakes of an operator or a client. None says which problem to expect: `PropertyChecker` decides that.

/** Enough for leaders to be clearly unbalanced. */
const idleRegionCount = 30
const maxStepMs = 3 * minuteMs

type Call = readonly [method: 'POST' | 'DELETE', path: string, body?: object]
type Mistake = (context: FaultContext) => Promise<LastingFault>

const setConfig = (values: object): Call => ['POST', '/config', values]

/** Makes the calls. The fault ends with `undo`, whose calls may fail, because the operator may have made them already. */
async function withCalls(
  { operator }: FaultContext,
  calls: readonly Call[],
  undo: readonly Call[],
): Promise<LastingFault> {
  for (const call of calls) await operator.request(...call)
  return {
    expectedProblems: [],
    async end() {
      for (const call of undo) await operator.request(...call).catch(() => {})
    },
  }
}

/** Waits for a condition, but goes on without it. */
async function waitFor({ cluster: { clock } }: FaultContext, isDone: () => boolean): Promise<void> {
  for (const deadline = clock.now() + maxStepMs; !isDone() && clock.now() < deadline;) await sleep(clock, 1000)
}

async function dropToOneReplica(context: FaultContext): Promise<void> {
  await context.operator.request(...setConfig({ 'max-replicas': 1 }))
  const { machines } = context.cluster
  await waitFor(context, () =>
    machines.every(({ running }) => running?.node.store.leaderRegions.every(({ peers }) => peers.length === 1)),
  )
}

const threeReplicas = setConfig({ 'max-replicas': 3 })

export const mistakes: Readonly<Record<string, Mistake>> = {
  'too few replicas'(context) {
    const count = 1 + randomBelow(context.random, 2)
    const rule = { group_id: 'pd', id: 'few', index: 1, override: true, role: 'voter', count }
    return pick(context.random, [
      () => withCalls(context, [setConfig({ 'max-replicas': count })], [threeReplicas]),
      () => withCalls(context, [['POST', '/config/rule', rule]], [['DELETE', '/config/rule/pd/few']]),
    ])()
  },

  async 'copied labels'(context) {
    await dropToOneReplica(context)
    const label = (value: string) =>
      context.cluster.machines.map(
        ({ storeId }): Call => ['POST', `/store/${storeId}/label`, { zone: value, host: value }],
      )
    const isolate = setConfig({
      'location-labels': 'zone,host',
      'isolation-level': pick(context.random, ['zone', 'host']),
    })
    const reset = setConfig({ 'isolation-level': '', 'location-labels': '' })
    return withCalls(context, [...label('same'), isolate, threeReplicas], [reset, ...label('')])
  },

  async 'repair is off'(context) {
    await dropToOneReplica(context)
    const limit = (rate: number): Call => ['POST', '/stores/limit', { type: 'add-peer', rate }]
    const [call, undo] = pick<[Call, Call]>(context.random, [
      [setConfig({ 'replica-schedule-limit': 0 }), setConfig({ 'replica-schedule-limit': 64 })],
      [
        ['POST', '/checker/rule', { delay: 86_400 }],
        ['POST', '/checker/rule', { delay: 0 }],
      ],
      [limit(0.001), limit(15)],
    ])
    return withCalls(context, [call, threeReplicas], [undo])
  },

  async 'balancing is off'(context) {
    const { cluster, operator, victim, random } = context
    const keys = Array.from({ length: idleRegionCount }, (_, at) =>
      boundaryKey(cluster.apiVersion, 'raw', `r/z${10 + at}`),
    )
    const { regions, coordinator } = cluster.pd
    if (regions.count < idleRegionCount) coordinator.split(regions.byKey(keys[0]!)!.region.id, 'use-keys', keys)
    await sleep(cluster.clock, minuteMs)

    const name = 'balance-leader-scheduler'
    const deny = {
      id: 'deny',
      labels: [{ key: 'schedule', value: 'deny' }],
      rule_type: 'key-range',
      data: [{ start_key: '', end_key: '' }],
    }
    const [call, undo] = pick<[Call, Call]>(random, [
      [
        ['DELETE', `/schedulers/${name}`],
        ['POST', '/schedulers', { name }],
      ],
      [setConfig({ 'tolerant-size-ratio': 100 }), setConfig({ 'tolerant-size-ratio': 0 })],
      [
        ['POST', '/config/region-label/rule', deny],
        ['DELETE', '/config/region-label/rule/deny'],
      ],
    ])
    // The victim's leaders leave, and would then return.
    const { storeId } = victim.store
    await operator.request('POST', '/schedulers', { name: 'evict-leader-scheduler', store_id: storeId })
    await waitFor(context, () => victim.store.running?.node.store.leaderRegions.length === 0)
    return withCalls(context, [call, ['DELETE', `/schedulers/evict-leader-scheduler-${storeId}`]], [undo])
  },

  async 'forgotten safe point'({ cluster }) {
    const serviceId = 'forgotten'
    await cluster.pd.updateServiceSafePoint(serviceId, await cluster.pd.timestamps(1), 86_400)
    return { expectedProblems: [], end: async () => void (await cluster.pd.updateServiceSafePoint(serviceId, 0n, 0)) }
  },

  async 'crash loop'({ cluster: { clock }, victim: { store }, random }) {
    let timer: Timer
    const crashLater = () => {
      timer = clock.after(20_000 + randomBelow(random, minuteMs), () => {
        store.crash()
        timer = clock.after(5000, () => {
          store.start()
          crashLater()
        })
      })
    }
    crashLater()
    return { expectedProblems: [], isUnpredictable: true, end: () => timer.cancel() }
  },
}
