import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import type { PdStores } from '@stratakv/client/pd-http'
import { type Clock, systemClock } from '@stratakv/core'
import { ProgramFailedError } from './child-program.ts'
import type { ClusterUnderTest } from './cluster-load.ts'
import { Credentials } from './credentials.ts'
import { consecutiveFreePorts } from './free-ports.ts'
import { poll } from './poll.ts'
import { maxStartMs } from './process-startup.ts'
import { ClusterProcess, type PdRegion, voterCount } from './strata-cluster.ts'

const maxRequestMs = 5000
const machineCount = 3

/** One machine: a single `stratakv server --join` command that runs one or more stores and a PD member. */
export interface Machine {
  readonly process: ClusterProcess
  readonly pdAddress: string
  readonly dataDir: string
  readonly storeAddresses: readonly string[]
}

/** A self-contained cluster of three machines, each started with one command, as in production. */
export class MachineCluster implements ClusterUnderTest {
  readonly directory: string
  /** PD address of the first machine. Clients discover the other members through it. */
  readonly pdAddress: string
  readonly machines: readonly Machine[]
  /** Set if the cluster has access control. */
  readonly credentials: Credentials | undefined
  readonly #clock: Clock

  private constructor(
    directory: string,
    ports: readonly number[],
    storeCount: number,
    clock: Clock,
    credentials?: Credentials,
  ) {
    this.credentials = credentials
    this.directory = directory
    this.#clock = clock
    const addresses = ports.map((port) => `127.0.0.1:${port}`)
    const pdAddresses = addresses.splice(0, machineCount)
    this.pdAddress = pdAddresses[0]!
    this.machines = pdAddresses.map((pdAddress, index) => ({
      pdAddress,
      dataDir: join(directory, `machine-${index + 1}`),
      storeAddresses: addresses.slice(index * storeCount, (index + 1) * storeCount),
      process: new ClusterProcess(`machine ${index + 1}`, [
        ...['server', '--join', pdAddresses.join(','), '--pd-addr', pdAddress],
        ...['--addr', addresses[index * storeCount]!, '--status-addr', ''],
        ...(storeCount > 1 ? ['--stores', `${storeCount}`] : []),
        ...['--data-dir', join(directory, `machine-${index + 1}`), '--config', join(directory, 'machines.toml')],
      ]),
    }))
  }

  /**
   * Creates and starts a cluster. Resolves when the first region has a voter on each machine.
   *
   * @param config TOML configuration for every machine
   * @param flags additional arguments for the `stratakv` command of every machine
   */
  static async start(config: string, clock = systemClock(), flags: readonly string[] = []): Promise<MachineCluster> {
    const cluster = await MachineCluster.create(config, clock)
    for (const { process } of cluster.machines) process.options = { flags }
    try {
      await cluster.start()
      return cluster
    } catch (error) {
      await cluster.remove()
      throw error
    }
  }

  /** Prepares the directory and the ports without starting any process. `identities` turns on access control. */
  static async create(
    config: string,
    clock: Clock,
    storesPerMachine = 1,
    identities?: readonly string[],
  ): Promise<MachineCluster> {
    const ports = await consecutiveFreePorts((1 + storesPerMachine) * machineCount)
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-machines-'))
    const credentials = identities && (await Credentials.create(join(directory, 'tls'), identities))
    await writeFile(join(directory, 'machines.toml'), `${config}${credentials?.config() ?? ''}`)
    return new MachineCluster(directory, ports, storesPerMachine, clock, credentials)
  }

  /** Resolves when the first region has a voter on each machine. */
  async start(): Promise<void> {
    await Promise.all(this.machines.map(({ process }) => process.start(this.#clock)))
    await poll(this.#clock, maxStartMs, `the first region did not reach ${machineCount} replicas`, async () => {
      const [first] = await this.regions()
      assert(first && voterCount(first) >= machineCount, `the first region is ${JSON.stringify(first)}`)
    })
  }

  /** The machine with the PD leader, according to the PD member of `asked`. */
  async pdLeaderMachine(asked?: Machine): Promise<Machine> {
    const leader = (await this.request('leader', asked)) as { readonly client_urls: readonly string[] } | null
    const found = this.machines.find(
      ({ pdAddress }) => leader?.client_urls[0] === `${this.credentials ? 'https' : 'http'}://${pdAddress}`,
    )
    if (found === undefined) throw new Error(`no machine is the PD leader: ${JSON.stringify(leader)}`)
    return found
  }

  restart({ process }: Machine): Promise<void> {
    return process.start(this.#clock)
  }

  /** Stops the machines gracefully, one at a time. Those that stop last cannot transfer their region leaders. */
  async stop(): Promise<void> {
    for (const { process } of this.machines) {
      const exitStatus = await process.stop('SIGTERM')
      if (exitStatus !== '0') throw new ProgramFailedError(process.name, `unclean shutdown (${exitStatus})`)
    }
  }

  async remove(): Promise<void> {
    for (const { process } of this.machines) await process.stop('SIGKILL').catch(() => {})
    // The stores of a killed node still write while they shut down.
    await rm(this.directory, { recursive: true, force: true, maxRetries: 20 })
  }

  async regions(machine?: Machine): Promise<readonly PdRegion[]> {
    const { regions } = (await this.request('regions', machine)) as { readonly regions: readonly PdRegion[] | null }
    return regions ?? []
  }

  /** The stores of a machine that are not being removed, according to the PD member of `asked`. */
  async storeIdsOf(machine: Machine, asked: Machine = machine): Promise<number[]> {
    const { stores } = (await this.request('stores', asked)) as PdStores
    return (stores ?? [])
      .filter(({ store }) => machine.storeAddresses.includes(store.address) && store.state_name !== 'Offline')
      .map(({ store }) => store.id)
  }

  /** Calls PD's HTTP API on a machine: a GET, or a POST of `body`. */
  async request(path: string, machine: Machine = this.machines[0]!, body?: object): Promise<unknown> {
    const { status, text } = await sendHttpRequest({
      method: body === undefined ? 'GET' : 'POST',
      address: machine.pdAddress,
      path: `/pd/api/v1/${path}`,
      body,
      security: this.credentials?.of('node'),
      timeoutMs: maxRequestMs,
    })
    if (status !== 200) throw new Error(`${path}: ${status} ${text}`)
    return JSON.parse(text)
  }
}
