import { checkArgument, is, type Peer, type Region } from '@stratakv/core'

/**
 * True if the peers that satisfy `predicate` form a quorum. A joint configuration needs a majority of both the old and
 * the new voters.
 */
export function formsQuorum(region: Region, predicate: (peer: Peer) => boolean): boolean {
  checkArgument('region', region, is.anyObject)
  checkArgument('predicate', predicate, is.function)
  const { peers } = region
  const hasMajority = (voters: readonly Peer[]) => 2 * voters.filter(predicate).length > voters.length
  const outgoing = peers.filter(({ role }) => role === 'voter' || role === 'demoting-voter')
  const incoming = peers.filter(({ role }) => role === 'voter' || role === 'incoming-voter')
  return hasMajority(outgoing) && hasMajority(incoming)
}

/** True when `peer` is the region's only voter. */
export function isSoleVoter({ peers }: Region, peer: Peer): boolean {
  const voters = peers.filter(({ role }) => role !== 'learner')
  return voters.length === 1 && voters[0]!.id === peer.id
}
