import type { Peer, PeerId, RegionRange, StoreLabel } from '@stratakv/core'
import { isVoter } from '../operator-step.ts'
import type { PdConfig } from '../pd-config.ts'

/**
 * `voter`: may be the leader. `leader`: should be the leader. `follower`: votes, but should not be the leader.
 * `learner`: does not vote.
 */
export type RuleRole = 'leader' | 'voter' | 'follower' | 'learner'

/** A constraint on store labels. */
export interface LabelConstraint {
  readonly key: string
  readonly op: 'in' | 'notIn' | 'exists' | 'notExists'
  readonly values: readonly string[]
}

/** Specifies how many peers of one role the regions of a key range should have, and on which stores. */
export interface PlacementRule extends RegionRange {
  readonly groupId: string
  /** Unique within the group. */
  readonly id: string
  /** The rules of a group are applied in order of index, then id. */
  readonly index: number
  /** If true, the preceding rules of the group do not apply. */
  readonly override: boolean
  readonly role: RuleRole
  /** Number of peers, 1 or more. */
  readonly count: number
  /** A store must satisfy all of these constraints. */
  readonly constraints: readonly LabelConstraint[]
  /** Like `replication.location-labels`, but for the peers of this rule. */
  readonly locationLabels: readonly string[]
  /** Like `replication.isolation-level`, but for the peers of this rule. Empty means no constraint. */
  readonly isolationLevel: string
  /** Number of changes since the rule was created. */
  readonly version: number
  /** Creation time, in Unix seconds. */
  readonly createdAt: number
}

/** The priority of a group of placement rules. */
export interface RuleGroup {
  readonly id: string
  /** Groups are applied in order of index, then id. */
  readonly index: number
  /** If true, the preceding groups do not apply where this group has rules. */
  readonly override: boolean
}

/**
 * A store with one of these labels, such as a TiFlash store, matches only rules that have a constraint on that label.
 */
const exclusiveLabels: readonly string[] = ['engine', 'exclusive']

/** True when the rule allows its peers on a store with these labels (pd v6.1.0, server/schedule/placement/label_constraint.go). */
export function matchesLabelConstraints({ constraints }: PlacementRule, labels: readonly StoreLabel[]): boolean {
  const matchesExclusiveLabels = labels.every(({ key }) => {
    const isExclusive = key.startsWith('$') || exclusiveLabels.includes(key)
    return !isExclusive || constraints.some((constraint) => constraint.key === key)
  })
  return matchesExclusiveLabels && constraints.every((constraint) => matchesConstraint(labels, constraint))
}

function matchesConstraint(labels: readonly StoreLabel[], { key, op, values }: LabelConstraint): boolean {
  const value = labelValue(labels, key)
  switch (op) {
    case 'in':
      return value !== '' && values.includes(value)
    case 'notIn':
      return value === '' || !values.includes(value)
    case 'exists':
      return value !== ''
    case 'notExists':
      return value === ''
  }
}

/** The value of a label, matching its key case-insensitively; empty if there is none. */
export function labelValue(labels: readonly StoreLabel[], key: string): string {
  return labels.find((label) => label.key.toLowerCase() === key.toLowerCase())?.value ?? ''
}

/** True when the peer has the role that the rule requires. */
export function hasRole({ role }: PlacementRule, peer: Peer, leaderId: PeerId | undefined): boolean {
  if (role === 'learner') return !isVoter(peer)
  if (role === 'leader') return peer.id === leaderId
  return isVoter(peer) && (role === 'voter' || peer.id !== leaderId)
}

/** The initial rule of every cluster. */
export function defaultRule({ maxReplicas, locationLabels, isolationLevel }: PdConfig): PlacementRule {
  return {
    groupId: 'pd',
    id: 'default',
    index: 0,
    override: false,
    startKey: new Uint8Array(0),
    endKey: new Uint8Array(0),
    role: 'voter',
    count: maxReplicas,
    constraints: [],
    locationLabels,
    isolationLevel,
    version: 0,
    createdAt: 0,
  }
}
