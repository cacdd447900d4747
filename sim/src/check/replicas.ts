import { type ColumnFamily, compareBytes, emptyBytes, type KvEngine, type Region, type StoreId } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { dataEndKey, dataKey } from '@stratakv/raftstore'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import type { StoreProcess } from '../world/simulated-store.ts'

const dataColumnFamilies: readonly ColumnFamily[] = ['default', 'lock', 'write']

/**
 * Describes the first missing or inconsistent replica, or stale data on a store. Returns `undefined` if all replicas
 * are consistent.
 */
export async function findReplicaMismatch(cluster: SimulatedCluster): Promise<string | undefined> {
  const { regionCount, replicatedCount, voterCount } = cluster.pd.replication()
  if (replicatedCount < regionCount)
    return `${regionCount - replicatedCount} of ${regionCount} regions have fewer than ${voterCount} voters`
  for (const { region } of cluster.pd.regions.scan(emptyBytes, emptyBytes, 0)) {
    let firstDump: string | undefined
    for (const { storeId } of region.peers) {
      const running = cluster.machineOf(storeId)?.running
      const localRegion = running?.node.store.regions.find(({ id }) => id === region.id)
      if (running === undefined || localRegion === undefined) return `region ${region.id} is not on store ${storeId}`
      if (localRegion.epoch.version !== region.epoch.version)
        return `region ${region.id} has a different epoch version on store ${storeId} than in PD`
      const dump = await dumpRegion(running.engine, region)
      firstDump ??= dump
      if (dump !== firstDump) {
        const [one, other] = firstDifference(firstDump, dump)
        return `region ${region.id} differs: store ${region.peers[0]!.storeId} has ${one}, store ${storeId} has ${other}`
      }
    }
  }
  for (const { storeId, running } of cluster.machines) {
    const staleData = running && (await findStaleData(storeId!, running, cluster.pd))
    if (staleData !== undefined) return staleData
  }
  return undefined
}

/** Describes a replica or key that a store still holds although the store has no peer in the corresponding region. */
async function findStaleData(
  storeId: StoreId,
  { node, engine }: StoreProcess,
  pd: EmbeddedPlacementDriver,
): Promise<string | undefined> {
  for (const { id } of node.store.regions) {
    const peers = pd.regions.byId(id)?.region.peers ?? []
    if (!peers.some((peer) => peer.storeId === storeId)) return `region ${id} is still on store ${storeId}`
  }
  const ranges = node.store.regions.map(({ startKey, endKey }) => [dataKey(startKey), dataEndKey(endKey)] as const)
  for (const cf of dataColumnFamilies) {
    const cursor = engine.iterate(cf, { lowerBound: dataKey(emptyBytes), upperBound: dataEndKey(emptyBytes) })
    for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) {
      const { key } = cursor
      if (ranges.some(([start, end]) => compareBytes(start, key) <= 0 && compareBytes(key, end) < 0)) continue
      cursor.close()
      return `store ${storeId} holds key ${toHex(key)} in CF ${cf}, outside all its regions`
    }
    cursor.close()
  }
  return undefined
}

async function dumpRegion(engine: KvEngine, { startKey, endKey }: Region): Promise<string> {
  const range = { lowerBound: dataKey(startKey), upperBound: dataEndKey(endKey) }
  let content = ''
  for (const cf of dataColumnFamilies) {
    const cursor = engine.iterate(cf, range)
    for (let found = await cursor.seekToFirst(); found; found = await cursor.next()) {
      content += `${cf} ${toHex(cursor.key)} ${toHex(cursor.value)}\n`
    }
    cursor.close()
  }
  return content
}

/** Describes the first differing line of two dumps, which have one key and value per line. */
function firstDifference(one: string, other: string): [string, string] {
  const [left, right] = [one.split('\n'), other.split('\n')]
  const at = left.findIndex((line, index) => line !== right[index])
  const describe = (lines: readonly string[]) => `${lines.length - 1} keys, first difference: ${lines[at] || 'nothing'}`
  return [describe(left), describe(right)]
}
