import { type ApiVersionName, compareBytes, type KvEngine, type Region, StrataError } from '@stratakv/core'
import type { PlacementDriverRecords } from '@stratakv/pd-server'
import {
  decodeStoreApiVersion,
  decodeStoreIdent,
  loadRegions,
  type StoreIdentity,
  storeIdentKey,
} from '@stratakv/raftstore'
import type { FindingList } from './finding.ts'

/** The store's identity and regions, read from the KV engine. */
export interface StoreRecords {
  /** `undefined` when the record is corrupted, or when the store never joined a cluster. */
  readonly identity: StoreIdentity | undefined
  /** Defaults to V1 if the record cannot be read. */
  readonly apiVersion: ApiVersionName
  readonly regions: readonly Region[]
}

const restoreAdvice =
  'restore a backup into a new data directory or, if there are other replicas, start the store empty and let it replicate from them'

/** Reads the store's identity and region states, and reports corrupted records as findings. */
export async function checkStoreRecords(engine: KvEngine, findings: FindingList): Promise<StoreRecords> {
  const reportCorruption = (location: string, error: unknown) => {
    if (!(error instanceof StrataError)) throw error
    const { message: detail } = error
    findings.add({ severity: 'error', code: 'STORE_RECORD_CORRUPTED', location, detail, advice: restoreAdvice })
  }

  let identity: StoreIdentity | undefined
  let apiVersion: ApiVersionName = 'V1'
  let regions: readonly Region[] = []
  try {
    const record = await engine.get('default', storeIdentKey)
    if (record !== undefined) {
      identity = decodeStoreIdent(storeIdentKey, record)
      apiVersion = decodeStoreApiVersion(storeIdentKey, record)
    }
  } catch (error) {
    reportCorruption('store ident', error)
  }

  try {
    regions = await loadRegions(engine)
  } catch (error) {
    reportCorruption('region states', error)
  }
  return { identity, apiVersion, regions }
}

/** Compares the store's records with PD's, and adds the inconsistencies to `findings`. Does no I/O. */
export function compareStoreWithPd(
  { identity, regions }: StoreRecords,
  pd: PlacementDriverRecords,
  findings: FindingList,
): void {
  if (identity === undefined) return

  const advice = 'start the node: it registers itself. If that fails, pd/ is older than kv/: restore the newer pd/'
  if (pd.isBootstrapped && !pd.stores.some(({ id }) => id === identity.storeId)) {
    findings.add({
      severity: 'warning',
      code: 'STORE_UNKNOWN_TO_PD',
      location: `store ${identity.storeId}`,
      detail: 'PD has no record of this store',
      advice,
    })
  }

  for (const region of regions) {
    if (!pd.isBootstrapped || pd.regions.some(({ id }) => id === region.id)) continue
    findings.add({
      severity: 'info',
      code: 'REGION_UNKNOWN_TO_PD',
      location: `region ${region.id}`,
      detail: 'PD has no record of this region',
      advice: 'no action needed: the node reports its regions when it starts',
    })
  }

  for (const [left, right] of findOverlaps(regions)) {
    findings.add({
      severity: 'error',
      code: 'REGION_OVERLAP',
      location: `regions ${left.id} and ${right.id}`,
      detail: 'their key ranges overlap',
      advice: restoreAdvice,
    })
  }
}

/** Returns the pairs of overlapping regions that are adjacent in start key order. */
function findOverlaps(regions: readonly Region[]): [Region, Region][] {
  const sorted = [...regions].sort((left, right) => compareBytes(left.startKey, right.startKey))
  const overlaps: [Region, Region][] = []
  for (const [index, right] of sorted.entries()) {
    const left = sorted[index - 1]
    if (left === undefined) continue
    if (left.endKey.length === 0 || compareBytes(left.endKey, right.startKey) > 0) overlaps.push([left, right])
  }
  return overlaps
}
