import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { cp, rename, rm } from 'node:fs/promises'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { type Clock, type Random, randomBelow, sleep } from '@stratakv/core'
import type { MachineCluster } from '../machine-cluster.ts'
import { pick } from '../pick.ts'
import { poll } from '../poll.ts'
import type { PdRegion } from '../strata-cluster.ts'
import type { ChaosNode } from './chaos-node.ts'
import { isStackTrace, runCommand } from './command.ts'
import { type Epoch, maxRecoveryMs } from './epoch.ts'
import type { HistoryMark } from './history.ts'

export const operatorActions = [
  'copy-cluster',
  'change-stores',
  'drain',
  'replace-member',
  'replace-machine',
  'old-copy',
] as const
export type OperatorAction = (typeof operatorActions)[number]

/** Time for a process to stop after SIGSTOP, and for the responses that it has sent to arrive. */
const freezeMs = 300
/** How long a machine runs from an old copy. Leaders send it several heartbeats in that time. */
const oldCopyRunMs = 4000

export interface OperatorDeps {
  readonly cluster: MachineCluster
  readonly nodes: readonly ChaosNode[]
  readonly clock: Clock
  readonly log: (line: string) => void
  readonly epoch: () => Epoch
}

/** Changes the cluster as the guides describe. Actions must not overlap with each other, or with a killed machine. */
export class Operator {
  /** Until when a single machine has last run from an old copy, on the runner's clock. */
  oldCopyUntil = Number.NEGATIVE_INFINITY
  readonly #deps: OperatorDeps
  readonly #endpoints: string[]
  #copyMark: HistoryMark | undefined

  constructor(deps: OperatorDeps) {
    this.#deps = deps
    this.#endpoints = deps.nodes.map(({ machine }) => machine.pdAddress)
  }

  /** @returns whether the action took effect */
  run(action: OperatorAction, node: ChaosNode, random: Random): Promise<boolean> {
    const actions = {
      'copy-cluster': () => this.copyCluster(),
      'change-stores': () => this.#changeStores(node, random),
      drain: () => this.#drain(node, random),
      'replace-member': () => this.#replaceMember(node),
      'replace-machine': () => this.waitForReplication().then(() => this.#replaceMachine(node)),
      'old-copy': () => this.#startFromOldCopy(node),
    }
    return actions[action]()
  }

  /** Copies the directories of all machines at one instant, as a snapshot of their virtual machines would. */
  async copyCluster(): Promise<boolean> {
    this.#copyMark = await this.#copy(this.#deps.nodes, 'cluster-copy')
    return true
  }

  /** Puts the last copy of the cluster back. @returns the point in the history at which it was taken */
  async rollBack(): Promise<HistoryMark> {
    const { nodes } = this.#deps
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')))
    await Promise.all(nodes.map((node) => putBack(node, 'cluster-copy')))
    await Promise.all(nodes.map((node) => node.start()))
    return this.#copyMark!
  }

  /**
   * Waits until PD has one voter on each machine, and every region a leader and a voter that has caught up on each.
   * Two machines can serve all requests, so no other check would detect a third that never catches up.
   *
   * Each region must also have been seen without a further replica. That need not be at the same time for all regions,
   * because PD and the nemesis keep moving replicas.
   */
  waitForReplication(): Promise<void> {
    const { cluster, nodes, clock } = this.#deps
    const settledIds = new Set<number>()
    return poll(clock, 2 * maxRecoveryMs, 'the replicas did not catch up', async () => {
      const { members } = (await cluster.request('members')) as { members: { is_learner?: boolean }[] }
      assert(members.length === nodes.length && !members.some(({ is_learner }) => is_learner), JSON.stringify(members))
      const { count } = (await cluster.request('stores')) as { count: number }
      assert(count === nodes.reduce((sum, { storeCount }) => sum + storeCount, 0), `PD has ${count} stores`)
      const regions = await cluster.regions()
      assert(regions.length > 0, 'PD has no regions')
      const storeIdsByMachine = await Promise.all(cluster.machines.map((machine) => cluster.storeIdsOf(machine)))
      const replicated = regions.filter((region) => isReplicated(region, storeIdsByMachine))
      for (const { id, peers } of replicated) if (peers.length === nodes.length) settledIds.add(id)
      const lagging = regions.find((region) => !replicated.includes(region) || !settledIds.has(region.id))
      assert(lagging === undefined, JSON.stringify(lagging))
    })
  }

  async #copy(nodes: readonly ChaosNode[], suffix: string): Promise<HistoryMark> {
    const { clock, epoch } = this.#deps
    for (const node of nodes) await rm(`${node.machine.dataDir}.${suffix}`, { recursive: true, force: true })
    for (const node of nodes) node.signal('SIGSTOP')
    await sleep(clock, freezeMs)
    await Promise.all(nodes.map(({ machine: { dataDir } }) => cp(dataDir, `${dataDir}.${suffix}`, { recursive: true })))
    const mark = epoch().workloads.mark()
    for (const node of nodes) node.signal('SIGCONT')
    return mark
  }

  async #changeStores(node: ChaosNode, random: Random): Promise<boolean> {
    const { clock } = this.#deps
    const counts = node.machine.storeAddresses.map((_, index) => index + 1)
    await node.stop(pick(random, ['SIGKILL', 'SIGTERM']))
    node.storeCount = pick(
      random,
      counts.filter((count) => count !== node.storeCount),
    )
    await node.start()
    if (randomBelow(random, 3) === 0) {
      await sleep(clock, randomBelow(random, 3000))
      await node.kill(0)
    }
    await this.waitForSurplusRemoval(node)
    return true
  }

  waitForSurplusRemoval(node: ChaosNode): Promise<void> {
    return poll(this.#deps.clock, 2 * maxRecoveryMs, `${node.name} did not remove its surplus stores`, () => {
      for (let number = node.storeCount + 1; number <= node.machine.storeAddresses.length; number++)
        assert(!existsSync(`${node.machine.dataDir}/store-${number}`), `store-${number} exists`)
    })
  }

  async #drain(node: ChaosNode, random: Random): Promise<boolean> {
    const address = node.machine.storeAddresses[randomBelow(random, node.storeCount)]!
    const drain = async (...flags: string[]) => (await this.#command('drain', address, ...flags)).isOk
    // Other faults can rightly keep a store from becoming safe to stop.
    if (!(await drain('--wait', '--timeout', '20s', '--for', '1m'))) return false
    await node.stop('SIGTERM')
    await node.start()
    return drain('--until-back', '--timeout', '30s')
  }

  async #replaceMember(node: ChaosNode): Promise<boolean> {
    const { cluster, clock, nodes } = this.#deps
    const { pdAddress, dataDir } = node.machine
    await this.waitForReplication()
    await poll(clock, maxRecoveryMs, 'the PD member was not removed', async () => {
      await this.#command('pd', 'members', 'remove', pdAddress)
      const other = nodes.find((each) => each !== node)!.machine
      const { members } = (await cluster.request('members', other)) as { members: unknown[] }
      assert(members.length < nodes.length, 'it is still listed')
    })
    await node.stop('SIGKILL')
    await rm(`${dataDir}/pd`, { recursive: true })
    await node.start()
    await this.waitForReplication()
    return true
  }

  async #replaceMachine(node: ChaosNode): Promise<boolean> {
    const { cluster, clock, nodes } = this.#deps
    const other = nodes.find((each) => each !== node)!.machine
    await node.stop('SIGKILL')
    await poll(clock, maxRecoveryMs, 'the stores were not removed', async () => {
      for (const id of await cluster.storeIdsOf(node.machine, other))
        await new PdHttpClient({ endpoints: [other.pdAddress], security: cluster.credentials?.of('admin') }).change(
          'DELETE',
          `/store/${id}?force=true`,
        )
    })
    await rm(node.machine.dataDir, { recursive: true })
    await node.start()
    await this.waitForReplication()
    return true
  }

  /** Starts one machine from an old copy, and then replaces it. @returns whether the machine noticed */
  async #startFromOldCopy(node: ChaosNode): Promise<boolean> {
    const { clock, epoch } = this.#deps
    await this.waitForReplication()
    await this.#copy([node], 'copy')
    await epoch().waitForRecovery('each-api')
    await node.stop('SIGKILL')
    // Raft cannot protect a write that is left on one machine only, so the other two must first have every write.
    await epoch().waitForRecovery('each-api')
    await putBack(node, 'copy')
    this.oldCopyUntil = Number.POSITIVE_INFINITY
    const lines = await node.runUntilFailure(oldCopyRunMs)
    this.oldCopyUntil = clock.now()
    const misleading = lines.find((line) => isStackTrace(line) || /\bdisk\b/.test(line))
    assert(misleading === undefined, `${node.name} did not explain its old copy: ${misleading}`)
    await this.#replaceMachine(node)
    return lines.some((line) => line.includes('started from an old copy'))
  }

  #command(...args: string[]) {
    return runCommand(
      this.#deps.log,
      ...args,
      '--pd',
      this.#endpoints.join(),
      ...(this.#deps.cluster.credentials?.flags('admin') ?? []),
    )
  }
}

/** Whether the region has a leader, and a voter that has caught up on each machine. */
function isReplicated(region: PdRegion, storeIdsByMachine: readonly (readonly number[])[]): boolean {
  const pendingIds = (region.pending_peers ?? []).map(({ store_id }) => store_id)
  const voters = region.peers.filter(
    ({ role_name, store_id }) => role_name === 'Voter' && !pendingIds.includes(store_id),
  )
  return (
    Boolean(region.leader?.store_id) &&
    storeIdsByMachine.every((storeIds) => voters.some(({ store_id }) => storeIds.includes(store_id)))
  )
}

async function putBack({ machine: { dataDir } }: ChaosNode, suffix: string): Promise<void> {
  await rm(dataDir, { recursive: true })
  await rename(`${dataDir}.${suffix}`, dataDir)
}
