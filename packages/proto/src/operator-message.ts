import type { PeerChange, RegionOperator, RegionOperatorStep } from '@stratakv/core'
import { ConfChangeType } from './gen/eraftpb.ts'
import * as metapb from './gen/metapb.ts'
import * as pdpb from './gen/pdpb.ts'
import { peerFromMessage, peerToMessage, regionFromMessage, regionToMessage } from './region-message.ts'

const changeTypes = {
  'add-voter': ConfChangeType.AddNode,
  'add-learner': ConfChangeType.AddLearnerNode,
  remove: ConfChangeType.RemoveNode,
} as const
const splitPolicies = {
  scan: pdpb.CheckPolicy.SCAN,
  approximate: pdpb.CheckPolicy.APPROXIMATE,
  'use-keys': pdpb.CheckPolicy.USEKEY,
} as const

/** Converts a PD operator to a region heartbeat response, leaving `header` unset. Keys are shared, not copied. */
export function operatorToMessage(operator: RegionOperator): pdpb.RegionHeartbeatResponse {
  const { regionId, epoch, targetPeer, step } = operator
  return pdpb.RegionHeartbeatResponse.create({
    regionId,
    regionEpoch: { confVer: epoch.confVer, version: epoch.version },
    targetPeer: peerToMessage(targetPeer),
    ...stepFields(step),
  })
}

/**
 * Converts a message to an operator. Returns `undefined` if the message has an unknown step, or no step at all, as in a
 * keepalive response. Keys are shared, not copied.
 * @throws PROTO_UNKNOWN_PEER_ROLE
 */
export function operatorFromMessage(message: pdpb.RegionHeartbeatResponse): RegionOperator | undefined {
  const { regionId, regionEpoch, targetPeer } = message
  const step = stepOf(message)
  if (step === undefined || targetPeer === undefined) return undefined
  const epoch = { confVer: regionEpoch?.confVer ?? 0, version: regionEpoch?.version ?? 0 }
  return { regionId, epoch, targetPeer: peerFromMessage(targetPeer), step }
}

function stepFields(step: RegionOperatorStep): Partial<pdpb.RegionHeartbeatResponse> {
  switch (step.type) {
    case 'change-peer':
      return { changePeer: changeToMessage(step.change) }
    case 'change-peers':
      return { changePeerV2: { changes: step.changes.map(changeToMessage) } }
    case 'transfer-leader':
      return { transferLeader: { peer: peerToMessage(step.peer), peers: step.peers.map(peerToMessage) } }
    case 'split':
      return { splitRegion: { policy: splitPolicies[step.policy], keys: [...step.keys] } }
    case 'merge':
      return { merge: { target: regionToMessage(step.target) } }
  }
}

function stepOf(message: pdpb.RegionHeartbeatResponse): RegionOperatorStep | undefined {
  const { changePeer, changePeerV2, transferLeader, splitRegion, merge } = message
  if (changePeer !== undefined) {
    const change = changeFromMessage(changePeer)
    return change && { type: 'change-peer', change }
  }
  if (changePeerV2 !== undefined) {
    const changes = changePeerV2.changes.map(changeFromMessage)
    // Ignore the whole step if any of its changes has an unknown type.
    const known = changes.filter((change) => change !== undefined)
    return known.length === changes.length ? { type: 'change-peers', changes: known } : undefined
  }
  if (transferLeader?.peer !== undefined) {
    const { peer, peers } = transferLeader
    return { type: 'transfer-leader', peer: peerFromMessage(peer), peers: peers.map(peerFromMessage) }
  }
  if (splitRegion !== undefined) {
    const policy = (['scan', 'approximate', 'use-keys'] as const).find(
      (name) => splitPolicies[name] === splitRegion.policy,
    )
    return policy && { type: 'split', policy, keys: splitRegion.keys }
  }
  return merge?.target && { type: 'merge', target: regionFromMessage(merge.target) }
}

function changeToMessage({ type, peer }: PeerChange): pdpb.ChangePeer {
  return { changeType: changeTypes[type], peer: peerToMessage(peer) }
}

function changeFromMessage({ changeType, peer }: pdpb.ChangePeer): PeerChange | undefined {
  const type = (['add-voter', 'add-learner', 'remove'] as const).find((name) => changeTypes[name] === changeType)
  return type && { type, peer: peerFromMessage(peer ?? metapb.Peer.create()) }
}
