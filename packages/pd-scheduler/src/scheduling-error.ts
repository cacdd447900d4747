import { CodedError } from '@stratakv/core'

/** PD has rejected a region, a store ID, or the settings of a scheduler or a placement rule. */
export class SchedulingError extends CodedError<
  /** No store has this id. Clients match on the message. */
  | 'PD_STORE_NOT_FOUND'
  /** A region heartbeat is invalid. */
  | 'PD_INVALID_REGION'
  /** There is no checker with this name. */
  | 'PD_CHECKER_NOT_FOUND'
  /** The store is not in the scheduler's config. */
  | 'PD_SCHEDULER_STORE_NOT_FOUND'
  /** A region label rule is invalid. Nothing was changed. */
  | 'PD_INVALID_REGION_LABEL'
  /** A placement rule or its group is invalid. Nothing was changed. */
  | 'PD_INVALID_PLACEMENT_RULE'
  /** A key in a request is not hex. */
  | 'PD_INVALID_HEX_KEY'
  /** The combined rules would leave some key range without any rule or without a valid leader. Nothing was changed. */
  | 'PD_RULE_COVERAGE'
> {}
