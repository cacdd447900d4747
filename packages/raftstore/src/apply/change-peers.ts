import type { Peer, PeerRole, Region } from '@stratakv/core'
import type { ConfChange, ConfState } from '@stratakv/raft'
import type { PeerConfChange } from '../command/region-command.ts'
import { RaftstoreError } from '../raftstore-error.ts'
import { areDistinctIds } from './ids.ts'

export function peerChangeError(region: Region, detail: string): RaftstoreError {
  return new RaftstoreError('RAFTSTORE_PEER_CHANGE', `region ${region.id}: ${detail}`)
}

/**
 * Derives the Raft ConfState from the roles of the region's peers. (TiKV components/raftstore/src/store/util.rs,
 * conf_state_from_region.)
 */
export function confStateOfRegion({ peers }: Region): ConfState {
  const isJoint = peers.some(({ role }) => isJointRole(role))
  const idsOf = (...roles: PeerRole[]) => peers.filter(({ role }) => roles.includes(role)).map(({ id }) => id)
  const sorted = (ids: number[]) => ids.sort((left, right) => left - right)
  return {
    voters: sorted(idsOf('voter', 'incoming-voter')),
    learners: sorted(idsOf('learner')),
    votersOutgoing: isJoint ? sorted(idsOf('voter', 'demoting-voter')) : [],
    learnersNext: sorted(idsOf('demoting-voter')),
    autoLeave: false,
  }
}

export function isJointRegion({ peers }: Region): boolean {
  return peers.some(({ role }) => isJointRole(role))
}

function isJointRole(role: PeerRole): boolean {
  return role === 'incoming-voter' || role === 'demoting-voter'
}

/** Converts the changes to a Raft conf change. A joint configuration is not left automatically: PD requests that. */
export function confChangeOf(changes: readonly PeerConfChange[], context: Uint8Array): ConfChange {
  return {
    transition: changes.length > 1 ? 'explicit' : 'auto',
    changes: changes.map(({ type, peer }) => ({ type, nodeId: peer.id })),
    context,
  }
}

/**
 * Returns the region after the conf changes. Its `confVer` is incremented once for each peer that changes.
 * @throws RAFTSTORE_PEER_CHANGE
 */
export function changePeers(region: Region, changes: readonly PeerConfChange[]): Region {
  if (changes.length === 0) return leaveJoint(region)
  if (isJointRegion(region)) throw peerChangeError(region, 'a joint configuration is in effect and must be left first')
  const stores = new Set(changes.map(({ peer }) => peer.storeId))
  if (stores.size < changes.length) throw peerChangeError(region, 'two changes target the same store')

  const entersJoint = changes.length > 1
  const peers = changes.reduce<readonly Peer[]>(
    (before, change) => applyPeerChange(region, before, change, entersJoint),
    region.peers,
  )

  if (!peers.some(({ role }) => role === 'voter' || role === 'incoming-voter')) {
    throw peerChangeError(region, 'the conf change would leave the region without a voter')
  }
  const allPeers = [
    ...region.peers,
    ...peers.filter(({ storeId }) => !region.peers.some((old) => old.storeId === storeId)),
  ]
  if (!areDistinctIds(allPeers.map(({ id }) => id)) || !areDistinctIds([...stores])) {
    const list = allPeers.map(({ id, storeId }) => `${id} on store ${storeId}`).join(', ')
    throw peerChangeError(region, `peers and stores need distinct positive ids: ${list}`)
  }
  // If no voter changes, Raft would enter a joint configuration although no peer has a joint role. The region would
  // not appear to be in a joint state, so it could never leave that state.
  if (entersJoint && !peers.some(({ role }) => isJointRole(role))) {
    throw peerChangeError(region, 'a joint change must change a voter; change learners one at a time')
  }

  return withPeers(region, peers, changes.length)
}

function leaveJoint(region: Region): Region {
  if (!isJointRegion(region))
    throw peerChangeError(region, 'cannot leave a joint configuration: the region is not in one')
  let changeCount = 0
  const peers = region.peers.map((peer): Peer => {
    if (!isJointRole(peer.role)) return peer
    changeCount++
    return { ...peer, role: peer.role === 'incoming-voter' ? 'voter' : 'learner' }
  })
  return withPeers(region, peers, changeCount)
}

function applyPeerChange(
  region: Region,
  peers: readonly Peer[],
  { type, peer }: PeerConfChange,
  entersJoint: boolean,
): readonly Peer[] {
  const existing = peers.find(({ storeId }) => storeId === peer.storeId)
  if (type === 'remove-node') {
    if (existing === undefined || existing.id !== peer.id)
      throw peerChangeError(region, `cannot remove peer ${peer.id}: no such peer`)
    if (entersJoint && existing.role === 'voter') {
      throw peerChangeError(region, `voter ${peer.id} must be demoted to a learner before a joint change can remove it`)
    }
    return peers.filter((candidate) => candidate !== existing)
  }

  const targetRole = type === 'add-node' ? 'voter' : 'learner'
  if (existing === undefined) {
    const role = targetRole === 'voter' && entersJoint ? 'incoming-voter' : targetRole
    return [...peers, { ...peer, role }]
  }

  if (existing.id !== peer.id) throw peerChangeError(region, `store ${peer.storeId} already has peer ${existing.id}`)
  if (existing.role === targetRole) throw peerChangeError(region, `peer ${peer.id} is already a ${targetRole}`)
  const role = !entersJoint ? targetRole : targetRole === 'voter' ? 'incoming-voter' : 'demoting-voter'
  return peers.map((candidate) => (candidate === existing ? { ...existing, role } : candidate))
}

function withPeers(region: Region, peers: readonly Peer[], changeCount: number): Region {
  return { ...region, peers, epoch: { ...region.epoch, confVer: region.epoch.confVer + changeCount } }
}
