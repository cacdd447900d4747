import { KeyLockedError, type TikvClient } from '@stratakv/client'
import { transferLeadership } from '../world/leadership.ts'
import { boundaryKey, regionKey } from '../world/region-keys.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'

/** Keys that no workload uses, one on each side of `splitKey`. */
const keys = ['t/held/a', 't/held/z'] as const
const splitKey = 't/held/m'
const maxStepMs = 20_000
const roundCount = 2

/**
 * Checks that in-memory pessimistic locks survive leader transfers, splits and merges. A store failure may legitimately
 * lose these locks, which only aborts the transaction, so the other checks do not treat a lost lock as a violation.
 * This check runs on a healthy cluster, so a competing transaction must not acquire the locks and the holder's commit
 * must succeed. Returns a description of the violation, or `undefined`.
 */
export async function findLostLocks(cluster: SimulatedCluster, holder: TikvClient, competitor: TikvClient) {
  const { clock } = cluster
  for (let round = 0; round < roundCount; round++) {
    for (const { name, run } of regionChanges) {
      const txn = await clock.settle(holder.begin({ mode: 'pessimistic' }), maxStepMs)
      await clock.settle(txn.lock(keys), maxStepMs)
      await waitUntil(cluster, () => true)
      await run(cluster)
      const acquiredKey = await clock.settle(tryAcquireAnyLock(competitor), maxStepMs)
      if (acquiredKey !== undefined)
        return `another transaction got the lock of ${acquiredKey}, which was held when ${name}`
      for (const key of keys) txn.put(key, `${txn.startTs}`)
      try {
        await clock.settle(txn.commit(), maxStepMs)
      } catch (error) {
        return `a transaction that held all its locks when ${name} failed to commit: ${error}`
      }
    }
  }
  return findResurrectedLock(cluster, holder)
}

/**
 * Transfers the leader, rolls the transaction back, and transfers the leader back. The original leader must no longer
 * have the transaction's lock in memory.
 */
async function findResurrectedLock(cluster: SimulatedCluster, holder: TikvClient): Promise<string | undefined> {
  const { clock, machines } = cluster
  const txn = await clock.settle(holder.begin({ mode: 'pessimistic' }), maxStepMs)
  await clock.settle(txn.lock([keys[0]]), maxStepMs)
  await waitUntil(cluster, () => true)
  const originalLeader = regionsOf(cluster)[0].leader
  await transferLeader(cluster)
  await clock.settle(txn.rollback(), maxStepMs)
  await waitUntil(cluster, () => true)
  const { region, leader: currentLeader } = regionsOf(cluster)[0]
  if (originalLeader === undefined || currentLeader === undefined || currentLeader.id === originalLeader.id)
    return undefined
  await transferLeadership(cluster, region, { from: currentLeader, to: originalLeader }, maxStepMs)
  await clock.advance(200)
  const storeWithLock = () =>
    machines.find(({ running }) =>
      running?.node.store.lockTable.locks().some(({ lock }) => lock.startTs === txn.startTs),
    )
  // The rollback may still be retrying in the background.
  await waitUntil(cluster, () => storeWithLock() === undefined)
  return storeWithLock() && `${storeWithLock()!.host} has a lock of a transaction that ended under another leader`
}

/** Tries to lock each key without waiting. Returns the first key that it could lock. */
async function tryAcquireAnyLock(client: TikvClient): Promise<string | undefined> {
  for (const key of keys) {
    await using txn = await client.begin({ mode: 'pessimistic', lockWaitTimeoutMs: 0 })
    try {
      await txn.lock([key])
      return key
    } catch (error) {
      if (!(error instanceof KeyLockedError)) throw error
    }
  }
  return undefined
}

interface RegionChange {
  /** A clause that follows "when" in violation messages. */
  readonly name: string
  /** Does nothing if the change is currently impossible. */
  readonly run: (cluster: SimulatedCluster) => Promise<void>
}

const regionChanges: readonly RegionChange[] = [
  { name: 'the leader of its region was transferred', run: transferLeader },
  { name: 'its region was split', run: split },
  { name: 'the leader of one of its regions was transferred', run: transferLeader },
  { name: 'its regions were merged', run: merge },
]

async function transferLeader(cluster: SimulatedCluster): Promise<void> {
  const { region, leader: from } = regionsOf(cluster)[0]
  const to = region.peers.find(({ id, role }) => role === 'voter' && id !== from?.id)
  if (from !== undefined && to !== undefined) await transferLeadership(cluster, region, { from, to }, maxStepMs)
}

async function split(cluster: SimulatedCluster): Promise<void> {
  const [first, last] = regionsOf(cluster)
  const boundary = boundaryKey(cluster.apiVersion, 'txn', splitKey)
  if (first.region.id !== last.region.id || !cluster.pd.coordinator.split(first.region.id, 'use-keys', [boundary]))
    return
  await waitUntil(cluster, () => {
    const [left, right] = regionsOf(cluster)
    return left.region.id !== right.region.id && left.leader !== undefined && right.leader !== undefined
  })
}

async function merge(cluster: SimulatedCluster): Promise<void> {
  const [first, last] = regionsOf(cluster)
  if (first.region.id === last.region.id || !cluster.pd.coordinator.merge(first.region.id, last.region.id)) return
  await waitUntil(cluster, () => {
    const [left, right] = regionsOf(cluster)
    return left.region.id === right.region.id
  })
}

/** The regions that contain the two keys, according to PD. */
function regionsOf({ pd, apiVersion }: SimulatedCluster) {
  const [first, last] = keys.map((key) => pd.regions.byKey(regionKey(apiVersion, 'txn', key))!)
  return [first!, last!] as const
}

/**
 * Waits until `condition` holds and PD has a region for both keys. After a split, PD's region tree has a hole until
 * both resulting regions have sent a heartbeat.
 */
async function waitUntil(cluster: SimulatedCluster, condition: () => boolean): Promise<void> {
  const isDone = () => regionsOf(cluster).every((region) => region !== undefined) && condition()
  for (let waitedMs = 0; waitedMs < maxStepMs && !isDone(); waitedMs += 10) await cluster.clock.advance(10)
}
