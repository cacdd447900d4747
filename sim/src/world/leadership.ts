import type { Peer, Region } from '@stratakv/core'
import type { SimulatedCluster } from './simulated-cluster.ts'

/**
 * Orders a region's leader to hand it over. This goes past the scheduler, which gives a region no second order so soon. Waits until the
 * placement driver knows the new leader, or `maxWaitMs` have passed. Returns false if the order could not be sent.
 */
export async function transferLeadership(
  { pd, clock }: SimulatedCluster,
  { id: regionId, epoch }: Region,
  { from, to }: { readonly from: Peer; readonly to: Peer },
  maxWaitMs: number,
): Promise<boolean> {
  const order = { type: 'transfer-leader', peer: to, peers: [to] } as const
  if (!pd.scheduler.streams.send({ regionId, epoch, targetPeer: from, order })) return false
  const leaderNow = () => pd.regions.byId(regionId)?.leader
  for (let waitedMs = 0; waitedMs < maxWaitMs && leaderNow()?.id !== to.id; waitedMs++) await clock.advance(1)
  return true
}
