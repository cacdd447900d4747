import { createClient, type TikvClient } from '@stratakv/client'
import { InProcessServers, inProcessRpc, noTelemetry } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import { etcdRecords, openPlacementDriver } from '@stratakv/pd-server'
import { type ConfigInput, defaultModules, defineModule, StorageNode } from '@stratakv/server'
import type { RawRequestHandler } from '@stratakv/storage'
import { type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { simulatedParts } from '../../server/test/support/simulated-node.ts'
import { apiMigration } from '../src/api-migration-module.ts'
import { MigrationController } from '../src/control/migration-controller.ts'

/** One API V1 store, a client for each API version, and the migration driver, all on one simulated clock. */
export interface MigratingNode {
  readonly clock: SimulatedClock
  readonly node: StorageNode
  readonly v1: TikvClient['raw']
  readonly v1Client: TikvClient
  readonly v2: TikvClient['raw']
  readonly migration: MigrationController
  /** The handler that receives the raw requests of clients and other stores. */
  readonly rawRequests: RawRequestHandler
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

export async function startMigratingNode(seed: number, config: ConfigInput = {}): Promise<MigratingNode> {
  const clock = simulatedClock()
  const random = seededRandom(seed)
  const placementDriver = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const settle = <T>(promise: Promise<T>) => clock.settle(promise, withinMs)
  const records = etcdRecords(placementDriver.etcd)
  const engine = createMemoryEngine()
  const servers = new InProcessServers()
  const rpc = inProcessRpc({ clock }, servers)
  let rawRequests: RawRequestHandler | undefined
  const observer = defineModule({
    name: 'observer',
    setup(context) {
      context.intercept({
        raw(next) {
          rawRequests = next
          return next
        },
      })
    },
  })
  const node = await settle(
    StorageNode.open({
      defaultApiVersion: 1,
      config: { 'storage.engine': 'memory', ...config },
      modules: [observer, apiMigration(), ...defaultModules()],
      parts: {
        ...simulatedParts(clock, random),
        engine: () => engine,
        placementDriver: () => Object.assign(placementDriver, { records }),
        rpc: () => rpc,
        listener({ methods, defer }) {
          const server = servers.serve('store:1', methods)
          defer(() => server.close())
          return { address: 'store:1' }
        },
      },
    }),
  )
  await settle(node.serve())
  const deps = { rpc, placementDriver, clock, random, telemetry: noTelemetry() }
  const v1 = createClient(deps)
  const v2 = createClient(deps, { keyspace: { id: 0, name: 'DEFAULT' } })
  return {
    clock,
    node,
    rawRequests: rawRequests!,
    v1: v1.raw,
    v1Client: v1,
    v2: v2.raw,
    migration: new MigrationController({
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
      await settle(node.close())
      await rpc.close()
      await settle(placementDriver.close())
    },
  }
}
