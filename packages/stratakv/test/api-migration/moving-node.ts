import { createClient, type TikvClient } from '@stratakv/client'
import { InProcessServers, inProcessRpc, noTelemetry } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import { etcdRecords, openPlacementDriver } from '@stratakv/pd-scheduler'
import { type ComposedNode, type Config, composeNode, defaultConfig } from '@stratakv/server'
import { type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { tikvService } from '../../../server/src/edge/tikv-service.ts'
import { ApiMigration } from '../../src/api-migration/api-migration.ts'

/** One store with API V1, a client of each version, and the command that moves the cluster. All on one simulated clock. */
export interface MovingNode {
  readonly clock: SimulatedClock
  readonly node: ComposedNode
  readonly v1: TikvClient['raw']
  readonly v1Client: TikvClient
  readonly v2: TikvClient['raw']
  readonly migration: ApiMigration
  /** Number of stored keys in column family `default`: raw keys of API V1, and versions of those of API V2. */
  storedCount(): Promise<number>
  /** Lets time pass until the promise has settled. */
  settle<T>(promise: Promise<T>): Promise<T>
  close(): Promise<void>
}

/** Row 1 of TiDB's table 5. */
export const tidbKey = Uint8Array.from(Buffer.from('7480000000000000055f728000000000000001', 'hex'))

/** A move has to get along with this much time. */
const withinMs = 120_000

export async function movingNode(seed: number, config: Partial<Config> = {}): Promise<MovingNode> {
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
  const server = servers.serve(address, tikvService({ node, faultyCalls: undefined, onUnexpectedError }))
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
      keepBorders: async () => {},
      onProgress: () => {},
    }),
    async storedCount() {
      // The data of regions begins with z. Before it are the store's own records.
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
