import { regionKey } from '@stratakv/conformance'
import { sleep, systemClock } from '@stratakv/core'

const maxSplitsPerRequest = 100
const pollIntervalMs = 100
const maxWaitMs = 300_000

/** Leaders count as balanced if each store is within this fraction of the mean, or within this many leaders. */
const tolerance = { fraction: 0.05, leaderCount: 2 }

/** A store in a response of PD's HTTP API. */
export interface PdStore {
  readonly store: { readonly id: number; readonly address: string }
  readonly status: { readonly leader_count?: number }
}

/** How the records of the Go driver are divided. */
export interface RegionLayout {
  readonly mode: 'raw' | 'txn'
  readonly recordCount: number
  readonly regionCount: number
}

/** The key of a record of the Go driver. */
export const recordKey = (record: number): string => `bench${`${record}`.padStart(11, '0')}`

/** Splits an API V1 cluster into regions with equal numbers of records, and waits until PD has balanced their leaders. */
export async function spreadRecords(pdAddress: string, layout: RegionLayout): Promise<void> {
  await splitRecords(pdAddress, layout)
  await waitForStores(pdAddress, (stores) => areLeadersBalanced(stores, layout.regionCount))
}

/** Like `spreadRecords`, but does not wait for the leaders. */
export async function splitRecords(pdAddress: string, layout: RegionLayout): Promise<void> {
  const { mode, recordCount, regionCount } = layout
  const keys = Array.from({ length: regionCount - 1 }, (_, index) => {
    const record = Math.floor(((index + 1) * recordCount) / regionCount)
    const key = regionKey({ version: 'v1ttl' }, mode, 0, recordKey(record))
    return Buffer.from(key).toString('hex')
  })

  // A split is incomplete if PD moves the region's leader meanwhile, and is then requested again.
  for (let at = 0; at < keys.length;) {
    const body = { split_keys: keys.slice(at, at + maxSplitsPerRequest) }
    const response = (await requestPd(pdAddress, 'POST', 'regions/split', body)) as { 'processed-percentage': number }
    if (response['processed-percentage'] === 100) at += maxSplitsPerRequest
  }
}

export const leaderCountOf = ({ status }: PdStore): number => status.leader_count ?? 0

export function areLeadersBalanced(stores: readonly PdStore[], regionCount: number): boolean {
  const counts = stores.map(leaderCountOf)
  const total = counts.reduce((sum, count) => sum + count, 0)
  const mean = total / counts.length
  const maxDistance = Math.max(tolerance.leaderCount, mean * tolerance.fraction)
  return total >= regionCount && counts.every((count) => Math.abs(count - mean) <= maxDistance)
}

/** Polls PD's list of stores. @throws after five minutes */
export async function waitForStores(pdAddress: string, isDone: (stores: readonly PdStore[]) => boolean): Promise<void> {
  const clock = systemClock()
  for (const deadline = clock.now() + maxWaitMs; ;) {
    await sleep(clock, pollIntervalMs)
    const stores = await listStores(pdAddress)
    if (isDone(stores)) return
    if (clock.now() > deadline)
      throw new Error(`the leader counts are still ${stores.map(leaderCountOf).join(', ')} after ${maxWaitMs / 1000} s`)
  }
}

export async function listStores(pdAddress: string): Promise<readonly PdStore[]> {
  return ((await requestPd(pdAddress, 'GET', 'stores')) as { stores: readonly PdStore[] }).stores
}

/** Calls PD's HTTP API. @throws unless the status is a success */
export async function requestPd(address: string, method: string, path: string, body?: object): Promise<unknown> {
  const response = await fetch(`http://${address}/pd/api/v1/${path}`, {
    method,
    body: body ? JSON.stringify(body) : null,
  })
  if (!response.ok) throw new Error(`PD request ${path} failed: ${response.status} ${await response.text()}`)
  return response.json()
}
