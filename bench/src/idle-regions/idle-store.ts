import { mkdirSync } from 'node:fs'
import {
  type KvEngine,
  type PlacementDriver,
  type RaftLogEngine,
  type Random,
  systemClock,
  type Transport,
} from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { openRaftEngine } from '@stratakv/raft-engine'
import { joinCluster, RaftStore, StoreTransport } from '@stratakv/raftstore'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { configSchema } from '@stratakv/server'
import { raftStoreOptions } from '@stratakv/server/internal'
import { InProcessNetwork } from '@stratakv/testkit'
import { createReferenceChecksum } from '@stratakv/wasm'
import { describeStore } from '../placement-driver.ts'

/** An on-disk store, set up as in a node, that receives no requests. */
export interface IdleStore {
  readonly store: RaftStore
  readonly openDurationMs: number
  close(): Promise<void>
}

export interface IdleStoreDeps {
  readonly directory: string
  readonly network: InProcessNetwork
  readonly placementDriver: PlacementDriver
  readonly random: Random
  /** `raftstore.raft-base-tick-interval`. */
  readonly tickMs: number
}

const clock = systemClock()

export function newNetwork(): InProcessNetwork {
  return new InProcessNetwork({ clock }, { maxQueueCount: 1_000_000 })
}

export async function openIdleStore(deps: IdleStoreDeps, address: string): Promise<IdleStore> {
  const { directory, network, placementDriver, random, tickMs } = deps
  mkdirSync(directory, { recursive: true })
  const fileSystem = createNodeFileSystem()
  const startedAt = performance.now()
  const engine: KvEngine = await openRocksdbEngine({ path: `${directory}/kv` })
  const logEngine: RaftLogEngine = await openRaftEngine({ fileSystem, clock }, { directory: `${directory}/log` })
  const { storeId } = await joinCluster(engine, placementDriver, describeStore(address))
  const transport: Transport = network.connect(storeId)
  const storeTransport = new StoreTransport(transport)
  const store = await RaftStore.open(
    { engine, logEngine, fileSystem, checksum: createReferenceChecksum(), transport: storeTransport, clock, random },
    raftStoreOptions(configSchema().complete({ 'raftstore.raft-base-tick-interval': tickMs }), {
      storeId,
      snapshotDirectory: `${directory}/snapshots`,
    }),
  )
  storeTransport.deliverTo(store)
  const openDurationMs = performance.now() - startedAt
  return {
    store,
    openDurationMs,
    async close() {
      await store.close()
      await transport.close()
      await logEngine.close()
      await engine.close()
    },
  }
}
