import { createClient, type TikvClient } from '@stratakv/client'
import { InProcessServers, inProcessRpc, noTelemetry } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import { etcdRecords, openPlacementDriver } from '@stratakv/pd-scheduler'
import { type ComposedNode, type Config, composeNode, defaultConfig } from '@stratakv/server'
import { type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { tikvService } from '../../../server/src/service/tikv-service.ts'
import { ApiMigration } from '../../src/api-migration/api-migration.ts'

/** One API V1 store, a client for each API version, and the migration driver, all on one simulated clock. */
export interface MigratingNode {
  readonly clock: SimulatedClock
  readonly node: ComposedNode
  readonly v1: TikvClient['raw']
  readonly v1Client: TikvClient
  readonly v2: TikvClient['raw']
  readonly migration: ApiMigration
  /** Number of keys in the `default` column family: API V1 raw keys and API V2 versions. */
  storedCount(): Promise<number>
  /** Advances the clock until the promise settles. */
  settle<T>(promise: Promise<T>): Promise<T>
  close(): Promise<void>
}

/** Row 1 of TiDB's table 5. */
export const tidbKey = Uint8Array.from(Buffer.from('7480000000000000055f728000000000000001', 'hex'))

/** Time limit for a migration. */
const withinMs = 120_000

export async function startMigratingNode(seed: number, config: Partial<Config> = {}): Promise<MigratingNode> {
  const clock = simulatedClock()
  const random = seededRandom(seed)
  const placementDriver = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const settle = <T>(promise: Promise<T>) => clock.settle(promise, withinMs)
  const records = etcdRecords(placementDriver.etcd)
  const engine = createMemoryEngine()
  const node = await settle(
    composeNode({ engine, placementDriver, records, clock, random }, { ...defaultConfig(), ...config }),
  )
  const servers = new InProcessServers()
  const { address } = (await placementDriver.stores({ includeTombstones: false }))[0]!
  const onUnexpectedError = (path: string, error: unknown) => {
    throw new Error(`${path} failed`, { cause: error })
  }
  const server = servers.serve(address, tikvService({ node, rpcFaultInjector: undefined, onUnexpectedError }))
  const rpc = inProcessRpc({ clock }, servers)
  const deps = { rpc, placementDriver, clock, random, telemetry: noTelemetry() }
  const v1 = createClient(deps)
  const v2 = createClient(deps, { keyspace: { id: 0, name: 'DEFAULT' } })
  return {
    clock,
    node,
    v1: v1.raw,
    v1Client: v1,
    v2: v2.raw,
    migration: new ApiMigration({
      clock,
      records,
      placementDriver,
      enforceBoundaries: async () => {},
      onProgress: () => {},
    }),
    async storedCount() {
      // Region data has the prefix z. The store's own metadata sorts before it.
      const cursor = engine.iterate('default', { lowerBound: Uint8Array.of(0x7a) })
      let count = 0
      for (let moved = await cursor.seekToFirst(); moved; moved = await cursor.next()) count++
      cursor.close()
      return count
    },
    settle,
    async close() {
      await settle(v1.close())
      await settle(v2.close())
      await rpc.close()
      server.close()
      await settle(node.close())
      await settle(placementDriver.close())
    },
  }
}
