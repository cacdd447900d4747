import assert from 'node:assert/strict'
import { type Clock, type Random, randomBelow, type SeededRandom, sleep } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { regionKey } from '../api-mode.ts'
import type { MachineCluster } from '../machine-cluster.ts'
import { pick } from '../pick.ts'
import { poll } from '../poll.ts'
import type { Backups } from './backups.ts'
import type { ChaosNode } from './chaos-node.ts'
import { Elections } from './elections.ts'
import type { Epoch } from './epoch.ts'
import { readAheadOfPd } from './future-reader.ts'
import { keyOf, slotCount } from './history.ts'
import type { Network } from './network.ts'
import { type Operator, type OperatorAction, operatorActions } from './operator.ts'
import type { VersionSwitcher } from './version-switcher.ts'

const syncFaults = ['slow-sync', 'hung-sync', 'failed-sync'] as const
const electionFaults = ['resign-pd-leader', 'pause-pd-leader', 'pause-region-leaders'] as const
const outageKinds = [
  'kill',
  'kill-all',
  'kill-store',
  'pause',
  'partition',
  'cut-off-from-pd',
  'switch-version',
  ...electionFaults,
  ...syncFaults,
] as const
type OutageKind = (typeof outageKinds)[number]
/** By how much reads are ahead of PD, in milliseconds. */
const futureReads = { 'read-ahead': [20, 100, 100, 400], 'read-far-ahead': [2000, 60_000, 86_400_000] } as const
const futureReadKinds = ['read-ahead', 'read-far-ahead'] as const
/** All faults and operator actions. */
export const nemesisKinds = [
  ...outageKinds,
  ...futureReadKinds,
  'clock-jump',
  'split',
  'merge',
  'move',
  ...operatorActions,
] as const
type Kind = (typeof nemesisKinds)[number]

/** The kinds that need a second store on each machine. */
export const multiStoreKinds: readonly Kind[] = ['kill-store', 'cut-off-from-pd', 'move', 'change-stores']

/** Maximum time by which a run is extended so that every kind of fault and action occurs at least once. */
const maxOvertimeMs = 900_000
/** The supervisor's longest backoff, and a slow start. */
const maxStoreRestartMs = 90_000
const maxOperatorMs = 10_000

export interface NemesisDeps {
  readonly cluster: MachineCluster
  readonly nodes: readonly ChaosNode[]
  readonly network: Network
  readonly operator: Operator
  readonly clock: Clock
  readonly random: SeededRandom
  readonly log: (line: string) => void
  readonly epoch: () => Epoch
  readonly hasSyncFaults: boolean
  /** Needed for `switch-version`. */
  readonly versions: VersionSwitcher | undefined
  /** The faults and actions to use. Default: all that the cluster allows, except `switch-version`. */
  readonly kinds?: readonly Kind[] | undefined
}

/**
 * Runs concurrent loops: outages and operator actions, clock jumps, reads ahead of PD, region splits and merges, replica moves, and
 * backups.
 */
export class Nemesis {
  readonly #deps: NemesisDeps
  /** For each kind that this run can have, how often its effect was observed. */
  readonly #counts: Map<Kind, number>
  /** Drawn without replacement, so that even a short run includes every kind. */
  #remaining: (OutageKind | OperatorAction)[] = []
  #runCount = 0

  constructor(deps: NemesisDeps) {
    this.#deps = deps
    const impossible: Kind[] = [
      ...(deps.hasSyncFaults ? [] : syncFaults),
      ...(deps.cluster.machines[0]!.storeAddresses.length > 1 ? [] : multiStoreKinds),
    ]
    const kinds = deps.kinds ?? nemesisKinds.filter((kind) => !impossible.includes(kind) && kind !== 'switch-version')
    for (const kind of kinds) assert(!impossible.includes(kind), `the fault ${kind} needs Linux and a C compiler`)
    this.#counts = new Map(kinds.map((kind) => [kind, 0]))
  }

  get faultCounts(): Record<string, number> {
    return Object.fromEntries([...this.#counts].filter(([kind]) => !isAction(kind)))
  }

  get actionCounts(): Record<string, number> {
    return Object.fromEntries([...this.#counts].filter(([kind]) => isAction(kind)))
  }

  /**
   * Injects faults for `durationMs`. All faults are healed when it resolves.
   * @param options.mustCoverAll continues until every kind of fault and action has taken effect
   */
  async run(
    durationMs: number,
    options: { readonly backups: Backups | undefined; readonly mustCoverAll: boolean },
  ): Promise<void> {
    const { clock } = this.#deps
    const { backups, mustCoverAll } = options
    const deadline = clock.now() + durationMs
    const runNumber = this.#runCount++
    const isIncomplete = () =>
      mustCoverAll && [...this.#counts.values(), ...Object.values(backups?.counts ?? {})].includes(0)
    const isDue = () => clock.now() < deadline + (isIncomplete() ? maxOvertimeMs : 0)
    const repeat = async (name: string, step: (random: Random) => Promise<void>) => {
      const random = this.#deps.random.fork(`${name} ${runNumber}`)
      do {
        await sleep(clock, 500 + randomBelow(random, 3000))
        await step(random)
      } while (isDue())
    }
    const has = (...kinds: Kind[]) => kinds.some((kind) => this.#counts.has(kind))
    await Promise.all([
      has(...outageKinds, ...operatorActions) && repeat('outages', (random) => this.#injectOutage(random)),
      has('clock-jump') && repeat('clocks', (random) => this.#jumpClock(random)),
      has(...futureReadKinds) && repeat('future reads', (random) => this.#readAhead(random)),
      has('split', 'merge') && repeat('regions', (random) => this.#changeRegion(random)),
      backups && repeat('backups', (random) => backups.step(random)),
      has('move') && repeat('moves', (random) => this.#movePeer(random)),
    ])
  }

  async #inject(kind: Kind, detail: string, fault: () => Promise<boolean>): Promise<void> {
    this.#deps.log(`${kind} ${detail}`)
    const tookEffect = await fault()
    if (tookEffect) this.#counts.set(kind, this.#counts.get(kind)! + 1)
    this.#deps.log(`${kind} ${detail}: ${tookEffect ? 'done' : 'no effect observed'}`)
  }

  #draw(random: Random): OutageKind | OperatorAction {
    if (this.#remaining.length === 0) {
      const all = [...outageKinds, ...operatorActions].filter((kind) => this.#counts.has(kind))
      const missing = all.filter((kind) => this.#counts.get(kind) === 0)
      const frequent = ['kill', 'kill', 'pause', 'partition', 'partition', 'change-stores'] as const
      this.#remaining = missing.length > 0 ? missing : [...all, ...frequent.filter((kind) => this.#counts.has(kind))]
    }
    return this.#remaining.splice(randomBelow(random, this.#remaining.length), 1)[0]!
  }

  async #injectOutage(random: Random): Promise<void> {
    const { nodes, operator, epoch } = this.#deps
    const elections = new Elections(this.#deps)
    const kind = this.#draw(random)
    const node = pick(random, nodes)
    const durationMs = 500 + randomBelow(random, 6000)
    const isGlobal =
      ['kill-all', 'copy-cluster'].includes(kind) || (kind === 'cut-off-from-pd' && randomBelow(random, 2) === 0)
    const targets = isGlobal ? nodes : [node]
    const outages = {
      kill: () => node.kill(durationMs),
      'kill-all': async () => (await Promise.all(nodes.map((target) => target.kill(durationMs / 4)))).every(Boolean),
      'kill-store': () => node.killStore(randomBelow(random, node.storeCount), maxStoreRestartMs),
      pause: () => node.pause(durationMs),
      'cut-off-from-pd': async () => {
        const state = pick(random, ['stall', 'reset'] as const)
        const cutOff = targets.map((target) => target.cutStoresOffFromPd(state, 2000 + durationMs))
        return (await Promise.all(cutOff)).every(Boolean)
      },
      'switch-version': () => this.#deps.versions!.switchNext(random, this.#deps.log),
      'resign-pd-leader': () => elections.resignPdLeader(),
      'pause-pd-leader': () => elections.pausePdLeader(durationMs),
      'pause-region-leaders': () => elections.pauseRegionLeaders(node, durationMs),
      'slow-sync': () => node.disturbSyncs({ delayMs: 50 + randomBelow(random, 500) }, 2000 + durationMs),
      'hung-sync': () => node.disturbSyncs({ delayMs: 60_000 }, 5000 + durationMs),
      'failed-sync': () => node.disturbSyncs('fail', durationMs),
    }
    const isPartitioned = kind === 'partition' || (this.#counts.has('partition') && randomBelow(random, 4) === 0)
    await Promise.all([
      kind !== 'partition' &&
        this.#inject(
          kind,
          kind.endsWith('pd-leader') || kind === 'switch-version'
            ? 'of the cluster'
            : targets.map(({ name }) => name).join(', '),
          () => (isAction(kind) ? operator.run(kind, node, random) : outages[kind]()),
        ),
      isPartitioned && this.#partition(random),
    ])
    // Occasionally the next outage hits a cluster that is still recovering. The complete check takes about ten seconds.
    const progress = pick(random, [undefined, 'each-api', 'each-api', 'each-mode-and-slot'] as const)
    if (progress !== undefined) await epoch().waitForRecovery(progress)
  }

  #partition(random: Random): Promise<void> {
    const node = pick(random, this.#deps.nodes)
    const outbound = [...node.outboundProxies.keys()].map((other) => [node, other] as const)
    const inbound = outbound.map(([, other]) => [other, node] as const)
    const pairs = pick(random, [outbound, inbound, [pick(random, outbound)], [...outbound, ...inbound]])
    const state = pick(random, ['stall', 'reset'] as const)
    const durationMs = 2000 + randomBelow(random, 6000)
    const proxies = pairs.flatMap(([from, to]) => from.outboundProxies.get(to)!)
    const detail = `(${state}) ${pairs.map(([from, to]) => `${from.name} -> ${to.name}`).join(', ')}`
    return this.#inject('partition', detail, () => this.#deps.network.block(proxies, state, durationMs))
  }

  async #readAhead(random: Random): Promise<void> {
    const { cluster, clock } = this.#deps
    const kind = pick(
      random,
      futureReadKinds.filter((each) => this.#counts.has(each)),
    )
    const aheadMs = pick<number>(random, futureReads[kind])
    const durationMs = 1000 + randomBelow(random, 4000)
    const deps = {
      pd: cluster.machines.map(({ pdAddress }) => pdAddress),
      security: cluster.credentials?.of('app'),
      clock,
    }
    await this.#inject(kind, `by ${aheadMs} ms`, () => readAheadOfPd(deps, random, aheadMs, durationMs))
    // The cluster must also be seen without such reads.
    await sleep(clock, durationMs)
  }

  #jumpClock(random: Random): Promise<void> {
    const node = pick(random, this.#deps.nodes)
    // Forward jumps are kept well below the GC life time, because PD's time follows them.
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
      if (storeIds.length < 2) return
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
      if (!this.#counts.has(isSplit ? 'split' : 'merge')) return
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
      // Failures are expected during outages. If no split or no merge ever succeeds, the run fails.
      log(`no split or merge at ${key}: ${String(error).trim()}`)
    }
  }
}

function isAction(kind: Kind): kind is OperatorAction {
  return (operatorActions as readonly Kind[]).includes(kind)
}
