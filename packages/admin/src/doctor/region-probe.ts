import {
  type Clock,
  emptyBytes,
  equalBytes,
  type PlacementDriver,
  type Region,
  type Rpc,
  StrataError,
  sleep,
} from '@stratakv/core'
import { errorMessage, toHex } from '@stratakv/core/internal'
import { tikvMethods } from '@stratakv/proto'
import { Context, ScanLockRequest } from '@stratakv/proto/kvrpcpb'
import { Peer } from '@stratakv/proto/metapb'

interface RegionProbeDeps {
  readonly clock: Clock
  readonly rpc: Rpc
  readonly placementDriver: PlacementDriver
}

const pageSize = 1024
const maxConcurrentReads = 64
const readTimeoutMs = 3000
const storeTimeoutMs = 5000
const retryIntervalMs = 500

/**
 * Reads from every region, and describes the key ranges that no leader has served within `patienceMs`. PD's records
 * cannot replace this: a region without a quorum sends no heartbeats, so its record may list peers that it no longer has.
 */
export async function findUnavailableRanges(deps: RegionProbeDeps, patienceMs: number): Promise<string[]> {
  const { clock, placementDriver } = deps
  if (!(await placementDriver.isBootstrapped())) return []
  const deadline = clock.now() + patienceMs
  const served = new Set<string>()
  const versionOf = ({ id, epoch }: Region) => `${id}/${epoch.version}`
  for (;;) {
    const stores = await placementDriver.stores({ includeTombstones: false })
    const addresses = new Map(stores.map(({ id, address }) => [id, address]))
    const { regions, holes } = await listRegions(placementDriver)
    const pending = regions.filter((region) => !served.has(versionOf(region)))
    const queue = pending.values()
    const silent = new Set<string>()
    const work = async () => {
      for (const region of queue) if (await isServed(deps.rpc, region, addresses, silent)) served.add(versionOf(region))
    }
    await Promise.all(Array.from({ length: maxConcurrentReads }, work))
    const failed = pending
      .filter((region) => !served.has(versionOf(region)))
      .map(({ id, peers }) => `region ${id} (stores ${peers.map(({ storeId }) => storeId).join(', ')})`)
    if (failed.length + holes.length === 0 || clock.now() >= deadline) return [...failed, ...holes]
    await sleep(clock, retryIntervalMs)
  }
}

export interface SilentStore {
  readonly id: number
  readonly address: string
  readonly reason: string
}

/** Contacts every store at its advertised address, as a client would. */
export async function findSilentStores({ rpc, placementDriver }: RegionProbeDeps): Promise<SilentStore[]> {
  if (!(await placementDriver.isBootstrapped())) return []
  const probes = (await placementDriver.stores({ includeTombstones: false })).map(async ({ id, address }) => {
    // No region has the ID 0, so the right store responds that it lacks the region.
    const context = Context.create({ peer: Peer.create({ storeId: id }) })
    const request = ScanLockRequest.create({ context, limit: 1 })
    try {
      const { regionError } = await rpc.unary(address, tikvMethods.kvScanLock, request, { timeoutMs: storeTimeoutMs })
      return regionError?.storeNotMatch ? [{ id, address, reason: 'another store listens there' }] : []
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
      return [{ id, address, reason: errorMessage(error) }]
    }
  })
  return (await Promise.all(probes)).flat()
}

async function listRegions(placementDriver: PlacementDriver): Promise<{ regions: Region[]; holes: string[] }> {
  const regions: Region[] = []
  const holes: string[] = []
  let next = emptyBytes
  const addHole = (end: Uint8Array) => holes.push(`keys [${toHex(next)}, ${toHex(end)}), for which PD has no region`)
  do {
    const page = await placementDriver.regionsInRange(next, emptyBytes, pageSize)
    if (page.length === 0) {
      addHole(emptyBytes)
      break
    }
    for (const { region } of page) {
      if (!equalBytes(region.startKey, next)) addHole(region.startKey)
      regions.push(region)
      next = region.endKey
    }
  } while (next.length > 0)
  return { regions, holes }
}

/**
 * Only a leader with a lease or a confirmed quorum serves a read. ScanLock is a read that every API version accepts.
 * @param silent the addresses that have not responded, which are skipped so that each costs only one timeout
 */
async function isServed(rpc: Rpc, region: Region, addresses: ReadonlyMap<number, string>, silent: Set<string>) {
  for (const { id, storeId } of region.peers) {
    const address = addresses.get(storeId)
    if (address === undefined || silent.has(address)) continue
    const context = Context.create({
      regionId: region.id,
      regionEpoch: region.epoch,
      peer: Peer.create({ id, storeId }),
    })
    try {
      const request = ScanLockRequest.create({ context, limit: 1 })
      const { regionError } = await rpc.unary(address, tikvMethods.kvScanLock, request, { timeoutMs: readTimeoutMs })
      if (regionError === undefined) return true
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
      silent.add(address)
    }
  }
  return false
}
