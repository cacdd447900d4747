import { systemClock } from '@stratakv/core'
import { MachineCluster } from '../machine-cluster.ts'
import { StrataNode } from '../strata-node.ts'
import { needsNewerStores, TidbServer } from './tidb-server.ts'

export interface TidbClusterOptions {
  /** The path of `tidb-server`. */
  readonly binary: string
  readonly apiVersion: 1 | 2
  readonly nodeCount: 1 | 3
  /** Additional TOML for every node. Keys before the first header belong to `[storage]`. */
  readonly config?: string
  /** TOML keys that belong to no section. Only for three nodes. */
  readonly topLevelConfig?: string
  /** Additional arguments for the `stratakv` command of every node. */
  readonly serverArgs?: readonly string[]
  /** See `TidbServerOptions`. */
  readonly tidbConfig?: string
  /** Called with each line of TiDB's log. */
  readonly onLine?: (line: string) => void
}

/** A new StrataKV cluster with one TiDB server. */
export class TidbCluster {
  readonly storage: StrataNode | MachineCluster
  readonly tidb: TidbServer

  private constructor(storage: StrataNode | MachineCluster, tidb: TidbServer) {
    this.storage = storage
    this.tidb = tidb
  }

  /** Resolves when TiDB has completed its bootstrap and accepts connections. */
  static async start(options: TidbClusterOptions): Promise<TidbCluster> {
    const storage = await startStorage(options)
    const pdAddress =
      storage instanceof StrataNode ? storage.pdAddress : storage.machines.map((each) => each.pdAddress).join(',')
    try {
      return new TidbCluster(storage, await TidbServer.start({ ...options, pdAddress }))
    } catch (error) {
      await storage.remove()
      throw error
    }
  }

  /** Kills the processes and deletes the data. */
  async remove(): Promise<void> {
    await this.tidb.remove()
    await this.storage.remove()
  }
}

function startStorage(options: TidbClusterOptions): Promise<StrataNode | MachineCluster> {
  const { apiVersion, nodeCount, serverArgs = [] } = options
  const version = needsNewerStores(options.binary) ? '[server]\nadvertise-version = "6.5.0"\n' : ''
  const config = `${version}[storage]\napi-version = ${apiVersion}\nenable-ttl = ${apiVersion === 2}\n${options.config ?? ''}`
  if (nodeCount === 1) return StrataNode.start({ config, serverArgs })
  return MachineCluster.start(`${options.topLevelConfig ?? ''}${config}`, systemClock(), serverArgs)
}
