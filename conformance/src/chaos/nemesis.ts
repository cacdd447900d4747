import assert from 'node:assert/strict'
import { type Clock, type Random, randomBelow, type SeededRandom, sleep, toHex } from '@stratakv/core'
import { regionKey } from '../api-mode.ts'
import type { MachineCluster } from '../machine-cluster.ts'
import { poll } from '../poll.ts'
import type { ChaosNode } from './chaos-node.ts'
import { keyOf, slotCount } from './history.ts'

const outageKinds = ['kill', 'kill-all', 'kill-store', 'pause', 'partition'] as const
type OutageKind = (typeof outageKinds)[number]
type FaultKind = OutageKind | 'clock-jump' | 'split' | 'merge' | 'move'

/** Maximum time by which a run is extended so that every kind of fault occurs at least once. */
const maxOvertimeMs = 180_000
/** The supervisor's longest backoff, and a slow start. */
const maxStoreRestartMs = 90_000
const maxOperatorMs = 10_000

export interface NemesisDeps {
  readonly cluster: MachineCluster
  readonly nodes: readonly ChaosNode[]
  readonly clock: Clock
  readonly random: SeededRandom
  readonly log: (line: string) => void
  /** Resolves when the cluster serves requests again, and rejects if it does not recover in time. */
  readonly waitForRecovery: () => Promise<void>
}

/** Injects outages, clock jumps, region splits and merges, and replica moves, in concurrent loops. */
export class Nemesis {
  /** Number of faults of each kind whose effect was observed. */
  readonly counts: Record<FaultKind, number> = {
    kill: 0,
    'kill-all': 0,
    'kill-store': 0,
    pause: 0,
    partition: 0,
    'clock-jump': 0,
    split: 0,
    merge: 0,
    move: 0,
  }
  readonly #deps: NemesisDeps
  /** Outages are drawn without replacement, so that even a short run includes every kind. */
  #remainingOutages: OutageKind[] = [...outageKinds]

  constructor(deps: NemesisDeps) {
    this.#deps = deps
  }

  get #storesPerMachine(): number {
    return this.#deps.cluster.machines[0]!.storeAddresses.length
  }

  get missingKinds(): string[] {
    const isRequired = (kind: string) => this.#storesPerMachine > 1 || (kind !== 'kill-store' && kind !== 'move')
    return Object.entries(this.counts).flatMap(([kind, count]) => (count === 0 && isRequired(kind) ? [kind] : []))
  }

  /**
   * Injects faults for `durationMs`, or longer if some kind of fault has not taken effect yet. All faults are healed
   * when it resolves.
   */
  async run(durationMs: number): Promise<void> {
    const { clock } = this.#deps
    const deadline = clock.now() + durationMs
    const repeat = async (name: string, step: (random: Random) => Promise<void>) => {
      const random = this.#deps.random.fork(name)
      while (clock.now() < deadline + (this.missingKinds.length > 0 ? maxOvertimeMs : 0)) {
        await sleep(clock, 500 + randomBelow(random, 3000))
        await step(random)
      }
    }
    await Promise.all([
      repeat('outages', (random) => this.#injectOutage(random)),
      repeat('clocks', (random) => this.#jumpClock(random)),
      repeat('regions', (random) => this.#changeRegion(random)),
      this.#storesPerMachine > 1 && repeat('moves', (random) => this.#movePeer(random)),
    ])
  }

  async #inject(kind: FaultKind, detail: string, fault: () => Promise<boolean>): Promise<void> {
    this.#deps.log(`${kind} ${detail}`)
    const tookEffect = await fault()
    if (tookEffect) this.counts[kind]++
    this.#deps.log(`${kind} ${detail}: ${tookEffect ? 'done' : 'no effect observed'}`)
  }

  async #injectOutage(random: Random): Promise<void> {
    const { nodes, waitForRecovery } = this.#deps
    if (this.#remainingOutages.length === 0)
      this.#remainingOutages = [...outageKinds, 'kill', 'kill', 'pause', 'pause', 'partition', 'partition']
    const kind = this.#remainingOutages.splice(randomBelow(random, this.#remainingOutages.length), 1)[0]!
    const node = pick(random, nodes)
    const durationMs = 500 + randomBelow(random, 6000)
    const killAll = async () => (await Promise.all(nodes.map((target) => target.kill(durationMs / 4)))).every(Boolean)
    await Promise.all([
      kind === 'kill-all' && this.#inject(kind, 'machines', killAll),
      kind === 'kill-store' &&
        this.#storesPerMachine > 1 &&
        this.#inject(kind, node.name, () =>
          node.killStore(randomBelow(random, this.#storesPerMachine), maxStoreRestartMs),
        ),
      (kind === 'kill' || kind === 'pause') && this.#inject(kind, node.name, () => node[kind](durationMs)),
      (kind === 'partition' || randomBelow(random, 4) === 0) && this.#partition(random),
    ])
    // Occasionally the next outage hits a cluster that is still recovering.
    if (randomBelow(random, 4) !== 0) await waitForRecovery()
  }

  #partition(random: Random): Promise<void> {
    const node = pick(random, this.#deps.nodes)
    const outbound = [...node.outboundProxies.keys()].map((other) => [node, other] as const)
    const inbound = outbound.map(([, other]) => [other, node] as const)
    const pairs = pick(random, [outbound, inbound, [pick(random, outbound)], [...outbound, ...inbound]])
    const state = pick(random, ['stall', 'reset'] as const)
    const durationMs = 2000 + randomBelow(random, 6000)
    const proxies = pairs.flatMap(([from, to]) => from.outboundProxies.get(to)!)
    const blockedCount = () => proxies.reduce((sum, proxy) => sum + proxy.blockedCount, 0)
    const detail = `(${state}) ${pairs.map(([from, to]) => `${from.name} -> ${to.name}`).join(', ')}`
    return this.#inject('partition', detail, async () => {
      const before = blockedCount()
      for (const proxy of proxies) proxy.setState(state)
      await sleep(this.#deps.clock, durationMs)
      for (const proxy of proxies) proxy.setState('open')
      return blockedCount() > before
    })
  }

  #jumpClock(random: Random): Promise<void> {
    const node = pick(random, this.#deps.nodes)
    // Forward jumps are kept small. Timestamps never decrease, so after the clock is restored their physical part
    // stands still until real time catches up, and no lock TTL expires in the meantime.
    const offsetMs = pick(random, [-3_600_000, -20_000, -2000, 500, 4000, 15_000])
    const durationMs = 2000 + randomBelow(random, 8000)
    return this.#inject('clock-jump', `${node.name} by ${offsetMs} ms`, () => node.jumpClock(offsetMs, durationMs))
  }

  /** Moves a replica to another store of the same machine. */
  async #movePeer(random: Random): Promise<void> {
    const { cluster, clock, log } = this.#deps
    const machine = pick(random, cluster.machines)
    try {
      const storeIds = await cluster.storeIdsOf(machine)
      const { id, peers } = pick(random, await cluster.regions(machine))
      const source = storeIds.find((storeId) => peers.some(({ store_id }) => store_id === storeId))
      const target = pick(
        random,
        storeIds.filter((storeId) => storeId !== source),
      )
      await this.#inject('move', `of region ${id} from store ${source} to ${target}`, async () => {
        await cluster.request('operators', machine, {
          name: 'transfer-peer',
          region_id: id,
          from_store_id: source,
          to_store_id: target,
        })
        return poll(clock, maxOperatorMs, 'the operator did not finish', async () => {
          const region = (await cluster.regions(machine)).find((each) => each.id === id)
          assert(
            region?.peers.every(({ store_id }) => store_id !== source),
            'the replica has not moved',
          )
          return true
        })
      })
    } catch (error) {
      log(`no move: ${String(error).trim()}`)
    }
  }

  /**
   * Picks the boundary between two slots. If it is a region boundary, merges the adjacent regions; otherwise splits
   * there.
   */
  async #changeRegion(random: Random): Promise<void> {
    const { cluster, clock, log } = this.#deps
    const machine = pick(random, cluster.machines)
    const mode = pick(random, ['raw', 'txn'] as const)
    const key = keyOf(mode, 1 + randomBelow(random, slotCount - 1), 0)
    const mergesIntoLeft = randomBelow(random, 2) === 0
    const boundary = toHex(regionKey({ version: 'v2' }, mode, 0, key)).toUpperCase()
    const locate = async () => {
      const regions = await cluster.regions(machine)
      const left = regions.find(
        ({ start_key, end_key }) => start_key < boundary && (end_key === '' || boundary <= end_key),
      )
      const right = regions.find(({ start_key }) => start_key === boundary)
      assert(left && (left.end_key === boundary) === (right !== undefined), 'PD reports a region hole')
      return { left: left.id, right: right?.id }
    }
    try {
      const { left, right } = await locate()
      const isSplit = right === undefined
      const [source, target] = mergesIntoLeft ? [right, left] : [left, right]
      const operator = isSplit
        ? { name: 'split-region', region_id: left, policy: 'usekey', keys: [boundary] }
        : { name: 'merge-region', source_region_id: source, target_region_id: target }
      await this.#inject(isSplit ? 'split' : 'merge', `at ${key}`, async () => {
        await cluster.request('operators', machine, operator)
        return poll(clock, maxOperatorMs, 'the operator did not finish', async () => {
          assert(((await locate()).right !== undefined) === isSplit, 'the boundary is unchanged')
          return true
        })
      })
    } catch (error) {
      // Failures are expected during outages. If no split or no merge ever succeeds, `missingKinds` reports that and
      // the run fails.
      log(`no split or merge at ${key}: ${String(error).trim()}`)
    }
  }
}

function pick<T>(random: Random, items: readonly T[]): T {
  return items[randomBelow(random, items.length)]!
}
