import {
  emptyBytes,
  type KvEngine,
  keyInRange,
  type Peer,
  type RaftLogEngine,
  type Region,
  seededRandom,
  systemClock,
} from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { createReferenceChecksum } from '@stratakv/wasm'
import { type PeerMessage, RaftStore, type RaftStoreOptions } from '../src/index.ts'

export function wholeRegion(peers: readonly Peer[]): Region {
  return { id: 1, startKey: emptyBytes, endKey: emptyBytes, epoch: { confVer: 1, version: 1 }, peers }
}

/** Options with TiKV's proportions and a shorter tick. */
export function anyStoreOptions(
  options: Partial<RaftStoreOptions> & Pick<RaftStoreOptions, 'storeId'>,
): RaftStoreOptions {
  const baseTickMs = 100
  const electionTicks = 10
  return {
    baseTickMs,
    electionTicks,
    heartbeatTicks: 2,
    leaseMs: (electionTicks - 1) * baseTickMs,
    failureTimeoutMs: 2000,
    hasLegacyStores: false,
    maxMessageBytes: 64 * 1024,
    maxInflightCount: 16,
    maxApplyingBytes: 256 * 1024,
    hibernation: { isEnabled: false, staleCheckTicks: 50 },
    storeIoPoolSize: 1,
    maxApplyBatchBytes: 64 * 1024,
    applyDelayMs: 5,
    consistencyCheckIntervalMs: 0,
    logCompactSyncIntervalMs: 200,
    logPurgeIntervalMs: 1000,
    logGc: {
      intervalMs: 300,
      threshold: 50,
      maxCount: 10_000,
      maxBytes: 1024 * 1024,
      maxStoreBytes: 2 ** 40,
      maxReserveRounds: 6,
    },
    merge: { checkIntervalMs: 200, maxLogGap: 10, maxEntryBytes: 64 * 1024 },
    compaction: { checkIntervalMs: 1000, minTombstones: 100, tombstonesPercent: 30, fullIntervalMs: 60_000 },
    snapshotDirectory: '/snapshots',
    snapshotChunkBytes: 1024,
    ...options,
  }
}

/** Opens store 1 on the system's clock. Its messages to other stores are added to `sent`. */
export function openSingleStore(
  engine: KvEngine,
  logEngine: RaftLogEngine,
  sent: PeerMessage[] = [],
): Promise<RaftStore> {
  return RaftStore.open(
    {
      engine,
      logEngine,
      fileSystem: createMemoryDisk({ random: seededRandom(1) }),
      checksum: createReferenceChecksum(),
      transport: { send: (message) => sent.push(message), sendLiveness() {}, sendSnapshot() {} },
      clock: systemClock(),
      random: seededRandom(1),
    },
    anyStoreOptions({ storeId: 1 }),
  )
}

/** The region that has the key, if the store has a replica of it. */
export function regionAt(store: RaftStore, key: Uint8Array): Region | undefined {
  return store.views().find(({ region }) => keyInRange(key, region.startKey, region.endKey))?.region
}
