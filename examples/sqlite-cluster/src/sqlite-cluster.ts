import type { StorageNodeOptions } from '@stratakv/server'
import { openSqliteEngine } from '@stratakv/sqlite-engine'

/** Where one node of the cluster runs. Addresses are `host:port`. */
export interface SqliteNodeOptions {
  readonly dataDir: string
  readonly storeAddress: string
  readonly pdAddress: string
  /** The PD addresses of all nodes, including this one. */
  readonly join: readonly string[]
}

/** The options for `StorageNode.open` of a node with a PD member and a store whose data is in SQLite. */
export function sqliteNode({ dataDir, storeAddress, pdAddress, join }: SqliteNodeOptions) {
  return {
    dataDir,
    config: { 'server.addr': storeAddress, 'embedded-pd.addr': pdAddress, 'embedded-pd.join': join },
    parts: { engine: ({ directory }) => openSqliteEngine({ path: directory }) },
  } satisfies StorageNodeOptions
}
