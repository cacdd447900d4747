import type { Peer, Region } from '@stratakv/core'

/** True when `peer` is the region's only voter. */
export function isSoleVoter({ peers }: Region, peer: Peer): boolean {
  const voters = peers.filter(({ role }) => role !== 'learner')
  return voters.length === 1 && voters[0]!.id === peer.id
}
