import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildEtcd } from '../kv/go-program.ts'
import { type ServerProcess, startServer } from '../kv/process.ts'
import { type BaselineBuild, commandPath, etcdQuotaFlags, findFreeAddress, type MeasuredServer } from '../kv/servers.ts'

const anyPort = '127.0.0.1:0'
const pollIntervalMs = 50

export interface StrataClusterOptions {
  /** Default: the build of this commit. */
  readonly build?: BaselineBuild | undefined
  /** Additional environment variables for the store processes. */
  readonly storeEnv?: Readonly<Record<string, string>>
  /** The configuration of PD and the stores, in TOML. */
  readonly config: string
}

/** TOML for an election timeout of one second, which is etcd's default, and for heartbeats to PD every second. */
export const shortTimeouts = `[raftstore]
raft-base-tick-interval = "100ms"
pd-heartbeat-tick-interval = "1s"
pd-store-heartbeat-tick-interval = "1s"
`

export interface StrataStore {
  readonly pid: number
  /** Returns the values of the metric's series whose labels contain `label`. */
  metric(name: string, label?: string): Promise<number[]>
}

export interface StrataCluster extends MeasuredServer {
  readonly stores: readonly StrataStore[]
}

/** Starts PD and the stores, one process each, and resolves once the first region has all its replicas. */
export async function startStrataCluster(
  directory: string,
  storeCount: number,
  { build, storeEnv = {}, config }: StrataClusterOptions,
): Promise<StrataCluster> {
  const processes: ServerProcess[] = []
  const stop: ServerProcess['stop'] = async (signal) => {
    for (const process of processes.reverse()) await process.stop(signal)
  }
  // Each process has its own config file, because online config changes are written back to it.
  const start = async (name: string, args: readonly string[], env = {}) => {
    const configPath = join(directory, `${name}.toml`)
    writeFileSync(configPath, config)
    const server = await startServer({
      command: process.execPath,
      args: [build?.command ?? commandPath, ...args, '--data-dir', join(directory, name), '--config', configPath],
      cwd: directory,
      readyText: 'Ctrl-C',
      env,
    })
    processes.push(server)
    return server
  }
  try {
    const pd = await start('pd', ['pd', '--addr', anyPort])
    const address = /placement driver {2,}(\S+)/.exec(pd.output)![1]!
    const stores: StrataStore[] = []
    for (let index = 0; index < storeCount; index++) {
      const args = ['server', '--addr', anyPort, '--status-addr', anyPort, '--pd-endpoints', address]
      const name = `store-${index}`
      const { pid, output } = await start(name, args, storeEnv)
      const statusAddress = /http:\/\/([^/]+)\/metrics/.exec(output)![1]!
      const metric = async (name: string, label = '') => {
        const lines = (await (await fetch(`http://${statusAddress}/metrics`)).text()).split('\n')
        const series = lines.filter((line) => line.split(/[{ ]/)[0] === name && line.includes(label))
        return series.map((line) => Number(line.split(' ').at(-1)))
      }
      stores.push({ pid, metric })
    }
    while ((await voterCount(address)) < storeCount) await new Promise((resolve) => setTimeout(resolve, pollIntervalMs))
    return {
      target: 'stratakv',
      impl: build?.commit ?? 'stratakv',
      address,
      stop,
      stores,
      pids: processes.map(({ pid }) => pid),
    }
  } catch (error) {
    await stop()
    throw error
  }
}

async function voterCount(pdAddress: string): Promise<number> {
  const response = await fetch(`http://${pdAddress}/pd/api/v1/regions`)
  const { regions } = (await response.json()) as { regions: readonly { peers: readonly { role_name: string }[] }[] }
  return regions[0]?.peers.filter(({ role_name }) => role_name === 'Voter').length ?? 0
}

/** Starts an etcd cluster, one process per member. The client gets all endpoints. */
export async function startEtcdCluster(directory: string, memberCount: number): Promise<MeasuredServer> {
  const members: { name: string; client: string; peer: string }[] = []
  for (let index = 0; index < memberCount; index++) {
    members.push({ name: `m${index}`, client: await findFreeAddress(), peer: await findFreeAddress() })
  }
  const cluster = members.map(({ name, peer }) => `${name}=http://${peer}`).join(',')
  const command = await buildEtcd()
  const starting = members.map(({ name, client, peer }) =>
    startServer({
      command,
      args: [
        ...['--name', name, '--data-dir', join(directory, name), '--initial-cluster', cluster],
        ...['--listen-client-urls', `http://${client}`, '--advertise-client-urls', `http://${client}`],
        ...['--listen-peer-urls', `http://${peer}`, '--initial-advertise-peer-urls', `http://${peer}`],
        ...['--log-level', 'info', '--logger', 'zap'],
        ...etcdQuotaFlags,
      ],
      cwd: directory,
      readyText: 'serving client traffic',
    }),
  )
  const processes = await Promise.all(starting)
  return {
    target: 'etcd',
    impl: 'etcd',
    address: members.map(({ client }) => client).join(','),
    pids: processes.map(({ pid }) => pid),
    async stop(signal) {
      for (const process of processes) await process.stop(signal)
    },
  }
}
