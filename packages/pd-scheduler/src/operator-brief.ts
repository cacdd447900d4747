import type { StoreId } from '@stratakv/core'
import type { OperatorPlan } from './operator-plan.ts'
import { storeIds } from './region-health.ts'

/** A transfer of a leader or a replica from one store to another, as listed in PD's operator history. */
export interface OperatorMove {
  readonly kind: 'leader' | 'region'
  readonly from: StoreId
  readonly to: StoreId
}

/**
 * Returns the leader and replica moves in a plan. A replica that is only added or only removed does not count as a
 * move.
 */
export function operatorMoves({ state, voters, learners = [], leader }: OperatorPlan): OperatorMove[] {
  const currentStores = storeIds(state.region.peers)
  const targetStores = [...voters, ...learners]
  const gained = targetStores.filter((id) => !currentStores.includes(id))
  const lost = currentStores.filter((id) => !targetStores.includes(id))
  const moves = lost
    .slice(0, gained.length)
    .map((from, index): OperatorMove => ({ kind: 'region', from, to: gained[index]! }))
  const from = state.leader?.storeId
  if (leader !== undefined && from !== undefined && leader !== from) moves.push({ kind: 'leader', from, to: leader })
  return moves
}

/** A short description of a plan, as in `pd-ctl operator show`. */
export function operatorBrief({ state, voters, learners = [], leader, finalStep }: OperatorPlan): string {
  const { region } = state
  if (finalStep?.type === 'merge-into') return `merge: region ${region.id} to ${finalStep.target.id}`
  if (finalStep?.type === 'merge-from') return `merge: region ${finalStep.source.id} to ${region.id}`
  if (finalStep?.type === 'split-region') return `split: region ${region.id} use policy ${finalStep.policy}`
  const currentStores = storeIds(region.peers)
  const targetStores = [...voters, ...learners]
  const [gained, lost] = [
    targetStores.filter((id) => !currentStores.includes(id)),
    currentStores.filter((id) => !targetStores.includes(id)),
  ]
  if (gained.length > 0 && lost.length > 0) return `mv peer: store ${formatIds(lost)} to ${formatIds(gained)}`
  if (gained.length > 0) return `add peer: store ${formatIds(gained)}`
  if (lost.length > 0) return `rm peer: store ${formatIds(lost)}`
  const from = state.leader?.storeId
  return leader === undefined || leader === from ? '' : `transfer leader: store ${from ?? 0} to ${leader}`
}

function formatIds(ids: readonly StoreId[]): string {
  return `[${ids.join(' ')}]`
}
