import { isSameOutcome, type Outcome } from './outcome.ts'
import type { RandomQuery } from './random-query.ts'

/** A query whose outcome on StrataKV is not the one on unistore. */
export interface Difference {
  readonly query: RandomQuery
  readonly settings: string
  readonly ours: Outcome
  readonly unistore: Outcome
  readonly withoutPushdown: Outcome
}

export function explainDifference({ query, ours, unistore, withoutPushdown }: Difference): string | undefined {
  if (isSameOutcome(ours, unistore, query.roundedColumns)) return 'rounding'
  if (isSameOutcome(ours, withoutPushdown, query.roundedColumns)) return 'unistore is wrong'
  return undefined
}
