import assert from 'node:assert/strict'
import { type Clock, sleep } from '@stratakv/core'
import type { MachineCluster } from '../machine-cluster.ts'
import { poll } from '../poll.ts'
import type { ChaosNode } from './chaos-node.ts'

/** Longer than any partition that can delay an election. */
const maxElectionMs = 20_000

export interface ElectionDeps {
  readonly cluster: MachineCluster
  readonly nodes: readonly ChaosNode[]
  readonly clock: Clock
  readonly log: (line: string) => void
}

/** Faults that replace a leader whose process stays alive. Each resolves to whether another leader was observed. */
export class Elections {
  readonly #deps: ElectionDeps

  constructor(deps: ElectionDeps) {
    this.#deps = deps
  }

  async resignPdLeader(): Promise<boolean> {
    const leader = await this.#findPdLeader()
    if (leader === undefined) return false
    await this.#deps.cluster.request('leader/resign', leader.machine, {}).catch((error) => this.#deps.log(`${error}`))
    return this.#waitForOtherPdLeader(leader)
  }

  /** Suspends the process of PD's leader until `extraMs` after another member has taken over. */
  async pausePdLeader(extraMs: number): Promise<boolean> {
    const leader = await this.#findPdLeader()
    if (leader === undefined) return false
    leader.signal('SIGSTOP', 'pd')
    const isReplaced = await this.#waitForOtherPdLeader(leader)
    await sleep(this.#deps.clock, extraMs)
    leader.signal('SIGCONT', 'pd')
    return isReplaced
  }

  /** Suspends the stores of a machine until `extraMs` after all their regions have other leaders. */
  async pauseRegionLeaders(node: ChaosNode, extraMs: number): Promise<boolean> {
    const { cluster, clock } = this.#deps
    const other = this.#otherThan(node).machine
    const countLeaders = async () => {
      const storeIds = await cluster.storeIdsOf(node.machine, other)
      return (await cluster.regions(other)).filter(({ leader }) => storeIds.includes(leader?.store_id)).length
    }
    if ((await countLeaders().catch(() => 0)) === 0) return false
    node.signal('SIGSTOP', 'stores')
    const isReplaced = await this.#observe(async () => assert.equal(await countLeaders(), 0))
    await sleep(clock, extraMs)
    node.signal('SIGCONT', 'stores')
    return isReplaced
  }

  async #findPdLeader(): Promise<ChaosNode | undefined> {
    const { cluster, nodes } = this.#deps
    const leader = await cluster.pdLeaderMachine().catch(() => undefined)
    return nodes.find(({ machine }) => machine === leader)
  }

  #waitForOtherPdLeader(old: ChaosNode): Promise<boolean> {
    const asked = this.#otherThan(old).machine
    return this.#observe(async () => assert((await this.#deps.cluster.pdLeaderMachine(asked)) !== old.machine))
  }

  #observe(check: () => Promise<void>): Promise<boolean> {
    return poll(this.#deps.clock, maxElectionMs, 'no other leader', check).then(
      () => true,
      () => false,
    )
  }

  #otherThan(node: ChaosNode): ChaosNode {
    return this.#deps.nodes.find((other) => other !== node)!
  }
}
