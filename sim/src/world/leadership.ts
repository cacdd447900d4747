import type { Peer, Region } from '@stratakv/core'
import type { SimulatedCluster } from './simulated-cluster.ts'

/**
 * Sends a transfer-leader step directly to a region's leader, bypassing the scheduler, which would not create operators
 * in such quick succession. Waits up to `maxWaitMs` for PD to learn of the new leader. Returns false if the step could
 * not be sent.
 */
export async function transferLeadership(
  { pd, clock }: SimulatedCluster,
  { id: regionId, epoch }: Region,
  { from, to }: { readonly from: Peer; readonly to: Peer },
  maxWaitMs: number,
): Promise<boolean> {
  const step = { type: 'transfer-leader', peer: to, peers: [to] } as const
  if (!pd.coordinator.streams.send({ regionId, epoch, targetPeer: from, step })) return false
  const currentLeader = () => pd.regions.byId(regionId)?.leader
  for (let waitedMs = 0; waitedMs < maxWaitMs && currentLeader()?.id !== to.id; waitedMs++) await clock.advance(1)
  return true
}
