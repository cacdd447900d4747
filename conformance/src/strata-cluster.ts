import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, sleep, systemClock } from '@stratakv/core'
import { LinkProxy } from './chaos/link-proxy.ts'
import { type ChildProgram, ProgramFailedError, type ProgramOptions } from './child-program.ts'
import { freePorts } from './free-ports.ts'
import { commandPath, LogTail, maxStartMs, maxStopMs, startAndWaitForReady } from './process-startup.ts'

const pollIntervalMs = 50

export interface ClusterProcessOptions extends ProgramOptions {
  /** Arguments for the Node.js runtime. */
  readonly nodeArgs?: readonly string[]
  /** Further flags for every start, which override those of the cluster. */
  readonly flags?: readonly string[]
  /** Called if the process exits after it became ready, other than through `stop`. */
  readonly onUnexpectedExit?: (error: ProgramFailedError) => void
}

/** One process of a cluster. It keeps its ports and data directory across restarts. */
export class ClusterProcess {
  readonly name: string
  readonly #args: readonly string[]
  /** Options for the next start. */
  options: ClusterProcessOptions = {}
  /** The path of the `stratakv` command for the next start. Default: that of this build. */
  command: string | undefined
  #program: ChildProgram | undefined
  #stoppedProgram: ChildProgram | undefined

  constructor(name: string, args: readonly string[]) {
    this.name = name
    this.#args = args
  }

  /** The process that was started last. */
  get program(): ChildProgram | undefined {
    return this.#program
  }

  /** @param extraArgs arguments for this start only */
  async start(clock: Clock, extraArgs: readonly string[] = []): Promise<void> {
    const { nodeArgs = [], flags = [], onUnexpectedExit, ...options } = this.options
    const log = new LogTail()
    const program = await startAndWaitForReady(
      this.name,
      [...nodeArgs, this.command ?? commandPath(), ...this.#args, ...flags, ...extraArgs],
      log,
      clock,
      {
        ...options,
        onSpawn: (spawned) => {
          this.#program = spawned
        },
      },
    )
    void program.exited.then(({ code, signal }) => {
      if (this.#stoppedProgram === program) return
      onUnexpectedExit?.(new ProgramFailedError(this.name, `exited unexpectedly (${signal ?? code})\n${log.text}`))
    })
  }

  /**
   * Sends the signal and waits for the process to exit.
   *
   * @returns the exit code or signal
   */
  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<string> {
    this.#stoppedProgram = this.#program
    const status = await this.#program?.stop(signal, maxStopMs)
    return String(status?.signal ?? status?.code ?? 'not started')
  }
}

/** A region in a response of PD's HTTP API. */
export interface PdRegion {
  readonly id: number
  /** Upper-case hex; empty is unbounded. */
  readonly start_key: string
  readonly end_key: string
  readonly peers: readonly { readonly role_name: string; readonly store_id: number }[]
  readonly pending_peers?: readonly { readonly store_id: number }[]
  readonly leader: { readonly store_id: number }
}

export interface StrataClusterOptions {
  readonly storeCount: number
  /** Lines of TOML for every store. */
  readonly config?: string
  /** Puts a proxy between the clients and each store: see {@link StrataCluster.clientLinkOf}. */
  readonly hasClientLinks?: boolean
}

/** PD and stores, one process each, as in a real deployment. */
export class StrataCluster {
  readonly pdAddress: string
  readonly directory: string
  readonly stores: readonly ClusterProcess[]
  readonly #storeAddresses: readonly string[]
  readonly #clientLinks = new Map<ClusterProcess, LinkProxy>()
  readonly #pd: ClusterProcess
  readonly #clock: Clock

  private constructor(directory: string, ports: readonly number[], clock: Clock, linkPorts: readonly number[]) {
    this.directory = directory
    this.#clock = clock
    const [pd, ...stores] = ports.map((port) => `127.0.0.1:${port}`)
    this.pdAddress = pd!
    this.#storeAddresses = stores.map((address, index) =>
      index in linkPorts ? `127.0.0.1:${linkPorts[index]}` : address,
    )
    const config = ['--config', configPathIn(directory)]
    this.#pd = new ClusterProcess('pd', ['pd', '--addr', pd!, '--data-dir', join(directory, 'pd'), ...config])
    this.stores = stores.map(
      (address, index) =>
        new ClusterProcess(`store ${index + 1}`, [
          'server',
          ...[
            '--addr',
            address,
            '--advertise-addr',
            this.#storeAddresses[index]!,
            '--status-addr',
            '',
            '--pd-endpoints',
            pd!,
          ],
          ...['--data-dir', join(directory, `store-${index + 1}`), ...config],
        ]),
    )
  }

  /** Resolves when the first region has a voter on every store. */
  static async start(options: StrataClusterOptions, clock: Clock = systemClock()): Promise<StrataCluster> {
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-cluster-'))
    const ports = await freePorts(1 + options.storeCount)
    const links = options.hasClientLinks ? ports.slice(1).map((port) => new LinkProxy(port)) : []
    const linkPorts = await Promise.all(links.map((link) => link.listen()))
    const cluster = new StrataCluster(directory, ports, clock, linkPorts)
    // The stores advertise their proxies, and bypass them when they connect to each other.
    const routes = JSON.stringify(Object.fromEntries(linkPorts.map((port, index) => [port, ports[1 + index]])))
    for (const [index, link] of links.entries()) {
      cluster.#clientLinks.set(cluster.stores[index]!, link)
      cluster.stores[index]!.options = {
        nodeArgs: ['--import', new URL('chaos/preload.js', import.meta.url).href],
        env: { CHAOS_CLOCK_OFFSET_MS: '0', CHAOS_ROUTES: routes },
        hasStdin: true,
      }
    }
    try {
      await writeFile(configPathIn(directory), options.config ?? '')
      await cluster.#pd.start(clock)
      for (const store of cluster.stores) await store.start(clock)
      const deadline = clock.now() + maxStartMs
      while (voterCount(await cluster.#firstRegion()) < options.storeCount) {
        if (clock.now() > deadline)
          throw new Error(`the first region has fewer than ${options.storeCount} voters after ${maxStartMs / 1000} s`)
        await sleep(clock, pollIntervalMs)
      }
      return cluster
    } catch (error) {
      await cluster.remove()
      throw error
    }
  }

  /** Returns the store that hosts the leader of the first region, as last reported to PD. */
  async leader(): Promise<ClusterProcess> {
    const { leader } = await this.#firstRegion()
    const { store } = (await this.#request(`store/${leader.store_id}`)) as { store: { address: string } }
    const index = this.#storeAddresses.indexOf(store.address)
    if (index < 0) throw new Error(`store ${leader.store_id} at ${store.address} is not part of this cluster`)
    return this.stores[index]!
  }

  /** Returns the address at which `store` serves clients. */
  addressOf(store: ClusterProcess): string {
    return this.#storeAddresses[this.stores.indexOf(store)]!
  }

  /** The proxy that carries the connections of clients to `store`, but not those of other stores. */
  clientLinkOf(store: ClusterProcess): LinkProxy {
    return this.#clientLinks.get(store)!
  }

  restart(store: ClusterProcess): Promise<void> {
    return store.start(this.#clock)
  }

  /**
   * Shuts all processes down gracefully.
   *
   * @throws if a process does not exit cleanly
   */
  async stop(): Promise<void> {
    for (const clusterProcess of [...this.stores, this.#pd]) {
      const status = await clusterProcess.stop('SIGTERM')
      if (status !== '0') throw new ProgramFailedError(clusterProcess.name, `unclean shutdown (${status})`)
    }
  }

  /** Kills the remaining processes and deletes the data. */
  async remove(): Promise<void> {
    for (const clusterProcess of [...this.stores, this.#pd]) await clusterProcess.stop('SIGKILL').catch(() => {})
    for (const link of this.#clientLinks.values()) link.close()
    await rm(this.directory, { recursive: true, force: true })
  }

  async #firstRegion(): Promise<PdRegion> {
    const { regions } = (await this.#request('regions')) as { regions: readonly PdRegion[] }
    return regions[0]!
  }

  async #request(path: string): Promise<unknown> {
    const response = await fetch(`http://${this.pdAddress}/pd/api/v1/${path}`)
    if (!response.ok) throw new Error(`PD request ${path} failed: ${response.status} ${await response.text()}`)
    return response.json()
  }
}

/**
 * Counts the voters of a region, excluding pending peers. While a peer is pending, losing another voter can cost the
 * quorum.
 */
export function voterCount({ peers, pending_peers = [] }: PdRegion): number {
  return peers.filter(({ role_name }) => role_name === 'Voter').length - pending_peers.length
}

function configPathIn(directory: string): string {
  return join(directory, 'stores.toml')
}
