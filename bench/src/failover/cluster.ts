import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { ClusterProcess, freePorts, type PdRegion, poll, preloadArgs } from '@stratakv/conformance'
import { systemClock } from '@stratakv/core'
import { listStores, requestPd, splitRecords } from '../raft/regions.ts'
import type { HangingDisk } from '../raft-engine/slow-disk.ts'
import { Link } from './link.ts'

const clock = systemClock()
const nodeCount = 3
/** The limit for anything that a benchmark waits for. It is far above the slowest failover. */
export const maxWaitMs = 180_000
/** Leaders are balanced if each store has at least this fraction of an equal share. */
const minLeaderShare = 0.9
const maxConcurrentTransfers = 64

export interface ClusterOptions {
  readonly regionCount: number
  /** Routes all traffic through proxies. They cost CPU time, so only network faults should use them. */
  readonly hasLinks: boolean
  /** The disk of the first node. */
  readonly disk?: HangingDisk
}

/** One process with a store and a PD member. */
export interface ClusterNode {
  readonly process: ClusterProcess
  /** The addresses that the node listens on, which bypass the links. */
  readonly listen: Addresses & { readonly status: string }
  /** The addresses that clients and other nodes connect to. */
  readonly advertised: Addresses
}

interface Addresses {
  readonly store: string
  readonly pd: string
}

interface Route {
  readonly from: ClusterNode | 'client'
  readonly to: ClusterNode
  readonly link: Link
}

const addressOf = (port: number) => `127.0.0.1:${port}`
const portOf = (address: string) => Number(address.split(':')[1])

/** Three nodes with the default settings. Region N holds the keys that start with `recordKey(N)`. */
export class Cluster {
  readonly regionCount: number
  readonly nodes: readonly ClusterNode[]
  /** How often a member has become PD's leader. PD has no metric for it, so this counts log lines. */
  pdElectionCount = 0
  readonly #directory: string
  readonly #routes: Route[] = []
  readonly #storeIds = new Map<ClusterNode, number>()

  private constructor(directory: string, { regionCount, hasLinks, disk }: ClusterOptions, ports: number[]) {
    this.regionCount = regionCount
    this.#directory = directory
    const newAddress = () => addressOf(ports.pop()!)
    this.nodes = Array.from({ length: nodeCount }, (_, index) => {
      const listen = { store: newAddress(), pd: newAddress(), status: newAddress() }
      const advertised = hasLinks ? { store: newAddress(), pd: newAddress() } : listen
      const process = new ClusterProcess(`node ${index + 1}`, [
        ...['server', '--data-dir', join(directory, `node-${index + 1}`), '--status-addr', listen.status],
        ...['--addr', listen.store, '--advertise-addr', advertised.store],
        ...['--pd-addr', listen.pd, '--advertise-pd-addr', advertised.pd],
      ])
      return { process, listen, advertised }
    })
    for (const [index, node] of this.nodes.entries()) {
      const redirects = hasLinks ? this.#addRoutes(node, ports) : {}
      node.process.options = {
        flags: ['--join', this.pdAddresses.join(',')],
        nodeArgs: preloadArgs,
        env: { CHAOS_ROUTES: JSON.stringify(redirects), CHAOS_CLOCK_OFFSET_MS: '0', ...(index === 0 && disk?.env) },
        hasStdin: true,
        onLine: (line) => {
          if (line.includes('this node is the PD leader')) this.pdElectionCount++
        },
      }
    }
  }

  /** Resolves when all regions exist and their leaders are balanced. */
  static async start(parentDirectory: string, options: ClusterOptions): Promise<Cluster> {
    // Each node listens on three ports, and has two links from clients and from each other node.
    const ports = await freePorts(nodeCount * (3 + 2 * nodeCount))
    const cluster = new Cluster(mkdtempSync(join(parentDirectory, 'cluster-')), options, ports)
    try {
      await cluster.#bootstrap()
      return cluster
    } catch (error) {
      await cluster[Symbol.asyncDispose]()
      throw error
    }
  }

  get pdAddresses(): string[] {
    return this.nodes.map(({ advertised }) => advertised.pd)
  }

  get linksBetweenNodes(): Link[] {
    return this.#routes.filter(({ from }) => from !== 'client').map(({ link }) => link)
  }

  /** All links from and to a node, including those of clients. */
  linksOf(node: ClusterNode): Link[] {
    return this.#routes.filter(({ from, to }) => from === node || to === node).map(({ link }) => link)
  }

  /** @returns the exit code or signal */
  async kill(node: ClusterNode): Promise<string> {
    const exitStatus = await node.process.stop('SIGKILL')
    for (const { to, link } of this.#routes) if (to === node) link.close()
    return exitStatus
  }

  async startNode(node: ClusterNode): Promise<void> {
    for (const { to, link } of this.#routes) if (to === node) await link.listen()
    await node.process.start(clock)
  }

  /** The node with PD's leader, according to `asked`. @throws if there is none */
  async pdLeader(asked = this.#lastNode): Promise<ClusterNode> {
    const leader = (await requestPd(asked.listen.pd, 'GET', 'leader')) as { client_urls: readonly string[] } | null
    const node = this.nodes.find(({ advertised }) => leader?.client_urls[0] === `http://${advertised.pd}`)
    assert(node, 'PD has no leader')
    return node
  }

  /** Transfers PD's leadership to `node` or away from it, if necessary. */
  async setPdLeadership(node: ClusterNode, isLeader: boolean): Promise<void> {
    const target = isLeader ? node : this.nodes.find((other) => other !== node)!
    await poll(clock, maxWaitMs, "PD's leader did not move", async () => {
      const leader = await this.pdLeader()
      if ((leader === node) === isLeader) return
      const { members } = (await requestPd(leader.listen.pd, 'GET', 'members')) as {
        members: readonly { name: string; client_urls: readonly string[] }[]
      }
      const { name } = members.find(({ client_urls }) => client_urls[0] === `http://${target.advertised.pd}`)!
      await requestPd(leader.listen.pd, 'POST', `leader/transfer/${name}`)
      assert.fail(`${leader.process.name} is the leader`)
    })
  }

  /** The number of regions that a node leads, according to PD. */
  async leaderCount(node: ClusterNode): Promise<number> {
    const stores = await listStores(this.#lastNode.listen.pd)
    return stores.find(({ store }) => store.id === this.#storeIds.get(node))!.status.leader_count ?? 0
  }

  /** The fewest leaders that count as a node's share. */
  get minLeaderCount(): number {
    return Math.floor((minLeaderShare * this.regionCount) / nodeCount)
  }

  /**
   * Resolves when all replicas have caught up and each node leads its share of the regions. It requests the transfers
   * itself, because PD takes its time with a store that has just failed, and tolerates a difference of a few leaders.
   */
  async balanceLeaders(): Promise<void> {
    await poll(clock, maxWaitMs, 'the leaders were not balanced', async () => {
      const pd = (await this.pdLeader()).listen.pd
      const regions = await listRegions(pd)
      const shares = [...this.#storeIds.values()].map((storeId) => ({
        storeId,
        led: regions.filter(({ leader }) => leader?.store_id === storeId),
      }))
      const counts = shares.map(({ led }) => led.length)
      if (Math.min(...counts) >= this.minLeaderCount) {
        assert.equal(regions.length, this.regionCount)
        assert(regions.every(isReplicated), 'some replicas are behind')
        return
      }
      const equalShare = Math.floor(this.regionCount / nodeCount)
      const surplus = shares.flatMap(({ led }) => led.slice(equalShare))
      const transfers = shares.flatMap(({ storeId, led }) =>
        surplus
          .splice(0, Math.max(0, equalShare - led.length))
          .map(({ id }) => ({ name: 'transfer-leader', region_id: id, to_store_id: storeId })),
      )
      // PD rejects a transfer if the region has an operator already. The next poll sees what remains to be done.
      for (let at = 0; at < transfers.length; at += maxConcurrentTransfers) {
        const batch = transfers.slice(at, at + maxConcurrentTransfers)
        await Promise.allSettled(batch.map((transfer) => requestPd(pd, 'POST', 'operators', transfer)))
      }
      assert.fail(`the stores lead ${counts.join(', ')} regions`)
    })
  }

  /** Makes PD forget which stores were slow. It would otherwise limit their leaders for a while after they recover. */
  async resetSlowStoreEviction(): Promise<void> {
    const pd = (await this.pdLeader()).listen.pd
    const name = 'evict-slow-store-scheduler'
    // It is missing if an earlier call has failed halfway.
    await requestPd(pd, 'DELETE', `schedulers/${name}`).catch(() => {})
    await requestPd(pd, 'POST', 'schedulers', { name })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.nodes) await this.kill(node)
    rmSync(this.#directory, { recursive: true, force: true })
  }

  /** The node that is asked about the cluster's state, because faults hit the first one. */
  get #lastNode(): ClusterNode {
    return this.nodes.at(-1)!
  }

  /** Adds the links from clients to `node`, and from `node` to the others. @returns the ports that `node` redirects */
  #addRoutes(node: ClusterNode, unusedPorts: number[]): Record<number, number> {
    const redirects: Record<number, number> = {}
    for (const to of this.nodes) {
      for (const service of ['store', 'pd'] as const) {
        const [advertisedPort, listenPort] = [portOf(to.advertised[service]), portOf(to.listen[service])]
        const link = new Link(to === node ? advertisedPort : unusedPorts.pop()!, listenPort)
        this.#routes.push({ from: to === node ? 'client' : node, to, link })
        // A node reaches itself without a link, so that a partition does not separate its store from its PD member.
        redirects[advertisedPort] = to === node ? listenPort : link.port
      }
    }
    return redirects
  }

  async #bootstrap(): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.startNode(node)))
    const pd = this.#lastNode.listen.pd
    await poll(clock, maxWaitMs, 'the first region was not replicated', async () => {
      assert((await listRegions(pd)).some(isReplicated))
    })
    for (const { store } of await listStores(pd))
      this.#storeIds.set(this.nodes.find(({ advertised }) => advertised.store === store.address)!, store.id)
    await splitRecords(pd, { mode: 'txn', recordCount: this.regionCount, regionCount: this.regionCount })
    await this.balanceLeaders()
  }
}

async function listRegions(pdAddress: string): Promise<readonly PdRegion[]> {
  return ((await requestPd(pdAddress, 'GET', 'regions')) as { regions: readonly PdRegion[] }).regions
}

function isReplicated({ peers, pending_peers = [] }: PdRegion): boolean {
  return peers.filter(({ role_name }) => role_name === 'Voter').length === nodeCount && pending_peers.length === 0
}
