import type { PlacementDriver, StoreMeta } from '../src/placement-driver.ts'
import type { Peer, Region } from '../src/region.ts'

/** The PD of a new cluster that is not bootstrapped yet. */
export interface PlacementDriverFixture {
  readonly pd: PlacementDriver
  /**
   * Resolves once PD has received all region heartbeats sent so far. If omitted, PD must have received each heartbeat
   * by the time its call resolves.
   */
  waitForHeartbeats?(): Promise<void>
  /**
   * Restarts PD from its durable data. The suite then uses only the returned instance. If omitted, restarts are not
   * tested.
   */
  reopen?(): Promise<PlacementDriver>
  /** Waits for in-flight operators to arrive. If omitted, they must arrive within a few microtasks. */
  waitForOperators?(): Promise<void>
  dispose(): Promise<void> | void
}

export function key(text: string): Uint8Array {
  return Uint8Array.from(text, (character) => character.charCodeAt(0))
}

export function storeMeta(id: number, address: string): StoreMeta {
  return {
    id,
    address,
    peerAddress: '',
    statusAddress: 'status:20180',
    version: '6.1.0',
    gitHash: 'abc',
    state: 'up',
    labels: [{ key: 'zone', value: 'z1' }],
    startTimestamp: 1_600_000_000,
    deployPath: '/deploy',
  }
}

export function storeStats(storeId: number) {
  return {
    storeId,
    capacityBytes: 1000,
    availableBytes: 500,
    usedBytes: 500,
    regionCount: 1,
    isBusy: false,
    bytesWritten: 0,
    keysWritten: 0,
    bytesRead: 0,
    keysRead: 0,
    intervalStart: 0,
    intervalEnd: 10,
  }
}

export function heartbeat(region: Region, leader: Peer, term = 5) {
  return {
    region,
    leader,
    term,
    bytesWritten: 1,
    keysWritten: 1,
    bytesRead: 1,
    keysRead: 1,
    approximateSizeBytes: 1 << 20,
    approximateKeyCount: 10,
  }
}

export async function initialStoreAndRegion(
  pd: PlacementDriver,
  address = 'first:20160',
): Promise<{ store: StoreMeta; region: Region }> {
  const storeId = await pd.allocateIds(3)
  const region: Region = {
    id: storeId + 1,
    startKey: key(''),
    endKey: key(''),
    epoch: { confVer: 1, version: 1 },
    peers: [{ id: storeId + 2, storeId, role: 'voter' }],
  }
  return { store: storeMeta(storeId, address), region }
}

export async function bootstrapCluster(pd: PlacementDriver): Promise<{ store: StoreMeta; region: Region }> {
  const first = await initialStoreAndRegion(pd)
  await pd.bootstrap(first.store, first.region)
  return first
}

/** Splits the first region at `i` and `p`, and reports all three regions. */
export async function splitIntoThreeRegions({
  pd,
  waitForHeartbeats,
}: PlacementDriverFixture): Promise<[Region, Region, Region]> {
  const { region, store } = await bootstrapCluster(pd)
  const firstId = await pd.allocateIds(4)
  const newRegion = (index: number, startKey: Uint8Array, endKey: Uint8Array): Region => ({
    id: firstId + index,
    startKey,
    endKey,
    epoch: { confVer: 1, version: 3 },
    peers: [{ id: firstId + index + 2, storeId: store.id, role: 'voter' }],
  })
  const left: Region = { ...region, endKey: key('i'), epoch: { confVer: 1, version: 3 } }
  const middle = newRegion(0, key('i'), key('p'))
  const right = newRegion(1, key('p'), key(''))
  for (const splitRegion of [left, middle, right])
    await pd.regionHeartbeat(heartbeat(splitRegion, splitRegion.peers[0]!))
  await waitForHeartbeats?.()
  return [left, middle, right]
}
