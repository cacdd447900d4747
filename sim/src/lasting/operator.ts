import { PdHttpStatusError } from '@stratakv/client/pd-http'
import { StrataError, sleep } from '@stratakv/core'
import type { ClusterProblem } from '@stratakv/pd-server'
import { StoreDrainer } from '../../../packages/stratakv/src/drain/store-drainer.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import { backlogMs } from './bounds.ts'
import type { ClusterNode } from './nodes.ts'
import { maxBacklogMs, maxRecoveryMs, minuteMs } from './settings.ts'

/**
 * An operator who trusts the tools: follows the advice of the health report, and stops a node when `drain` calls that
 * safe. Its methods do not advance the clock, and throw if a tool has misled it.
 */
export class Operator {
  readonly #cluster: SimulatedCluster
  readonly #drainer: StoreDrainer
  #drainingStoreId: number | undefined

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
    const pd = {
      get: <T>(path: string) => this.request('GET', path) as Promise<T>,
      change: async (method: string, path: string, body?: unknown) => void (await this.request(method, path, body)),
    }
    this.#drainer = new StoreDrainer({ pd, clock: cluster.clock, onProgress() {} })
  }

  /** The store whose leaders the operator is moving away, in order to stop it. */
  get drainingStoreId(): number | undefined {
    return this.#drainingStoreId
  }

  /** Runs the advised command, which must work. Returns false if the advice needs the fault itself to be repaired. */
  async follow({ type, advice: { action } }: ClusterProblem): Promise<boolean> {
    if (action.kind === 'stratakv')
      throw new Error(`${type} advises "stratakv ${action.args.join(' ')}", which no simulated fault calls for`)
    if (action.kind !== 'pd-request') return false
    await this.request(action.method, action.path, action.body)
    return true
  }

  /** Stops a node by the runbook. Returns false, and leaves it running, if `drain` does not call that safe. */
  async stop(node: ClusterNode): Promise<boolean> {
    const target = await this.#drainer.findStore(node.store.address)
    this.#drainingStoreId = target.store.id
    try {
      await this.#drainer.begin(target, 3600)
      await this.#drainer.awaitStoppable(target, 2 * minuteMs)
    } catch (error) {
      if (!isRefusal(error)) throw error
      this.#cluster.logger.info(`drain has refused: ${error.message}`)
      await this.#drainer.end(target)
      this.#drainingStoreId = undefined
      return false
    }
    await node.shutDown()
    this.#drainingStoreId = undefined
    return true
  }

  /**
   * Starts a node that `stop` has stopped, and waits as `drain --until-back` does. The wait may time out only for a
   * store at the end of a broken link, which cannot recover.
   */
  async start(node: ClusterNode): Promise<void> {
    const target = await this.#drainer.findStore(node.store.address)
    node.start()
    try {
      await this.#drainer.awaitRecovered(target, maxRecoveryMs)
    } catch (error) {
      if (isRefusal(error) && this.#hasBrokenLink(node)) return this.#cluster.logger.info(error.message)
      throw error
    }
    const leftMs = backlogMs(node.store)
    if (leftMs > maxBacklogMs)
      throw new Error(`drain says that ${node.store.host} is back, but it has ${Math.round(leftMs)} ms left to apply`)
  }

  #hasBrokenLink({ store: { host } }: ClusterNode): boolean {
    const { machines, network } = this.#cluster
    return machines.some((other) => network.isBlocked(host, other.host) || network.isBlocked(other.host, host))
  }

  /** Calls the leader's HTTP API. Waits if an election is in progress, as an operator would. */
  async request(method: string, url: string, body?: unknown): Promise<unknown> {
    const cluster = this.#cluster
    const findLeader = () => cluster.pdLeaderMachine?.http
    for (let attempt = 0; attempt < 30 && findLeader() === undefined; attempt++) await sleep(cluster.clock, 1000)

    const [path = '', search] = url.split('?')
    const request = {
      method,
      path: `/pd/api/v1${path}`,
      query: new URLSearchParams(search),
      body: JSON.stringify(body) ?? '',
    }
    const response = await findLeader()?.(request)
    if (response?.status !== 200) throw new PdHttpStatusError(url, response?.status ?? 503, String(response?.body))
    return JSON.parse(String(response.body))
  }
}

function isRefusal(error: unknown): error is StrataError {
  return error instanceof StrataError && error.code.startsWith('STRATAKV_')
}
