import {
  type ApiVersionName,
  emptyBytes,
  type KeyChange,
  type KvEngine,
  type PlacementDriver,
  type RaftLogEngine,
  type Region,
  type StoreId,
  type StoreMeta,
} from '@stratakv/core'
import { outdatedDirectoryError, StoreRemovedError } from './errors.ts'
import { applyStateKey, outdatedStoreKey, prepareBootstrapKey, regionStateKey, storeIdentKey } from './keys.ts'
import { RaftstoreError } from './raftstore-error.ts'
import { loadRegionRecords } from './region-records.ts'
import {
  decodePreparedRegion,
  decodeStoreApiVersion,
  decodeStoreIdent,
  encodeInitialApplyState,
  encodePreparedRegion,
  encodeRegionState,
  encodeStoreIdent,
  type StoreIdentity,
} from './state-records.ts'
import { checkApiVersionSwitch, firstStoredKey } from './store-api-version.ts'

/** The store metadata registered with PD, without the id, which PD allocates. */
export type StoreDescription = Omit<StoreMeta, 'id'>

/**
 * Bootstraps the store in PD's cluster, or verifies that it already belongs to that cluster, and registers the store.
 * The steps are TiKV's (src/server/node.rs). Each is durable before the next, so startup can resume after a crash:
 *
 * 1. Write the store ident (a crash before this wastes one store id).
 * 2. Prepare the first region: write its state and the prepare-bootstrap key in one batch.
 * 3. PD accepts the store and the region atomically, or reports that the cluster is already bootstrapped.
 * 4. Remove the prepare-bootstrap key, together with the prepared region if another store bootstrapped the cluster.
 *
 * A store that joins an existing cluster starts without a region. PD moves replicas to it later.
 *
 * `apiVersion` is the API version that the store uses from now on, and is recorded in the store ident. If `logEngine`
 * is given, a change of API version is also checked against the unapplied writes in the Raft log (see
 * `checkApiVersionSwitch`). `beforeRegister` runs after step 1, while PD still has the store's previous metadata.
 *
 * @throws RAFTSTORE_CLUSTER_ID_MISMATCH, RAFTSTORE_STORE_NOT_EMPTY, StoreRemovedError, RAFTSTORE_OUTDATED_DIRECTORY,
 * RAFTSTORE_API_VERSION_SWITCH, RAFTSTORE_STATE_RECORD
 */
export async function joinCluster(
  engine: KvEngine,
  placementDriver: PlacementDriver,
  description: StoreDescription,
  apiVersion: ApiVersionName = 'V1',
  logEngine?: RaftLogEngine,
  beforeRegister?: (store: { readonly storeId: StoreId; readonly isEmpty: boolean }) => Promise<void>,
): Promise<StoreIdentity> {
  const identity = await loadOrCreateIdent(engine, placementDriver, apiVersion, logEngine)
  await beforeRegister?.({ storeId: identity.storeId, isEmpty: !(await hasData(engine)) })
  const store: StoreMeta = { ...description, id: identity.storeId }
  await bootstrapCluster(engine, placementDriver, store)
  await placementDriver.putStore(store)
  return identity
}

async function loadOrCreateIdent(
  engine: KvEngine,
  placementDriver: PlacementDriver,
  apiVersion: ApiVersionName,
  logEngine: RaftLogEngine | undefined,
): Promise<StoreIdentity> {
  const clusterId = await placementDriver.clusterId()
  const record = await engine.get('default', storeIdentKey)
  if (record !== undefined) {
    const identity = decodeStoreIdent(storeIdentKey, record)
    if (identity.clusterId !== clusterId)
      throw new RaftstoreError(
        'RAFTSTORE_CLUSTER_ID_MISMATCH',
        `cluster ID mismatch, local ${identity.clusterId} != remote ${clusterId}, you are trying to connect to another cluster, please reconnect to the correct PD. If PD has lost its data, see "PD is lost" in docs/guides/recovery.md`,
      )
    await checkMayRejoin(engine, placementDriver, identity.storeId)

    const storedApiVersion = decodeStoreApiVersion(storeIdentKey, record)
    await checkApiVersionSwitch(engine, storedApiVersion, apiVersion, logEngine)
    if (storedApiVersion !== apiVersion) await writeIdent(engine, identity, apiVersion)
    return identity
  }

  if (await hasData(engine))
    throw new RaftstoreError(
      'RAFTSTORE_STORE_NOT_EMPTY',
      'kv store is not empty and has already had data: it has no store ident, so StrataKV did not create it; use an empty data directory',
    )
  const storeId: StoreId = await placementDriver.allocateIds(1)
  const identity = { clusterId, storeId }
  await writeIdent(engine, identity, apiVersion)
  return identity
}

async function checkMayRejoin(engine: KvEngine, placementDriver: PlacementDriver, storeId: StoreId): Promise<void> {
  if (!(await placementDriver.isBootstrapped())) return
  const records = await loadRegionRecords(engine)
  if ((await placementDriver.store(storeId))?.state === 'tombstone')
    throw new StoreRemovedError(storeId, records.filter(({ state }) => state !== 'tombstone').length)
  if ((await engine.get('default', outdatedStoreKey)) !== undefined)
    throw outdatedDirectoryError('this store', 'an earlier run has found that')
  // A PD that has gone back in time would give the ids of existing regions and peers to new ones.
  const highestId = records.reduce(
    (id, { region }) => Math.max(id, region.id, ...region.peers.map((peer) => peer.id)),
    storeId,
  )
  const nextId = await placementDriver.allocateIds(1)
  if (nextId <= highestId)
    throw outdatedDirectoryError('PD', `it has issued the id ${nextId}, but store ${storeId} already uses ${highestId}`)
}

function writeIdent(engine: KvEngine, identity: StoreIdentity, apiVersion: ApiVersionName): Promise<void> {
  const value = encodeStoreIdent(identity, apiVersion)
  return engine.write([{ type: 'put', cf: 'default', key: storeIdentKey, value }], { sync: true })
}

/** True if a data CF contains any data key, or the `raft` CF contains any key. */
async function hasData(engine: KvEngine): Promise<boolean> {
  if ((await firstStoredKey(engine)) !== undefined) return true
  const cursor = engine.iterate('raft', {
    lowerBound: emptyBytes,
    upperBound: emptyBytes,
    keysOnly: true,
    expectedCount: 1,
  })
  try {
    return await cursor.seekToFirst()
  } finally {
    cursor.close()
  }
}

async function bootstrapCluster(engine: KvEngine, placementDriver: PlacementDriver, store: StoreMeta): Promise<void> {
  const prepared = await engine.get('default', prepareBootstrapKey)
  let region = prepared === undefined ? undefined : decodePreparedRegion(prepareBootstrapKey, prepared)
  if (region === undefined) {
    if (await placementDriver.isBootstrapped()) return
    region = await prepareFirstRegion(engine, placementDriver, store.id)
  }
  const outcome = await placementDriver.bootstrap(store, region)
  const changes: KeyChange[] = [{ type: 'delete', cf: 'default', key: prepareBootstrapKey }]
  if (outcome === 'already-bootstrapped') {
    // If PD knows the region, an earlier run of this store bootstrapped the cluster but missed the response. Otherwise
    // another store won the race, and the prepared region must be removed.
    const regionInPd = await placementDriver.regionById(region.id)
    if (regionInPd === undefined) {
      changes.push({ type: 'delete', cf: 'raft', key: regionStateKey(region.id) })
      changes.push({ type: 'delete', cf: 'raft', key: applyStateKey(region.id) })
    }
  }
  await engine.write(changes, { sync: true })
}

async function prepareFirstRegion(
  engine: KvEngine,
  placementDriver: PlacementDriver,
  storeId: StoreId,
): Promise<Region> {
  const regionId = await placementDriver.allocateIds(2)
  const region: Region = {
    id: regionId,
    startKey: emptyBytes,
    endKey: emptyBytes,
    epoch: { confVer: 1, version: 1 },
    peers: [{ id: regionId + 1, storeId, role: 'voter' }],
  }
  await engine.write(
    [
      { type: 'put', cf: 'default', key: prepareBootstrapKey, value: encodePreparedRegion(region) },
      { type: 'put', cf: 'raft', key: regionStateKey(regionId), value: encodeRegionState(region) },
      { type: 'put', cf: 'raft', key: applyStateKey(regionId), value: encodeInitialApplyState() },
    ],
    { sync: true },
  )
  return region
}

/**
 * Writes the initial state of empty regions, as bootstrap does for the first region. The store must never have been
 * opened.
 */
export async function prepareRegions(engine: KvEngine, regions: readonly Region[]): Promise<void> {
  const changes = regions.flatMap((region): KeyChange[] => [
    { type: 'put', cf: 'raft', key: regionStateKey(region.id), value: encodeRegionState(region) },
    { type: 'put', cf: 'raft', key: applyStateKey(region.id), value: encodeInitialApplyState() },
  ])
  await engine.write(changes, { sync: true })
}
