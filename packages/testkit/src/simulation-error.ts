import { CodedError } from '@stratakv/core'

/** A seed has failed, or a test has left timers or promises pending on a simulated clock. */
export class SimulationError extends CodedError<
  /** Some timers have neither fired nor been cancelled. */
  | 'TESTKIT_TIMERS_PENDING'
  /** A promise did not settle within the simulated time that the test allowed. */
  | 'TESTKIT_STILL_PENDING'
  /** A test failed for this seed. `cause` is the failure. */
  | 'TESTKIT_SEED_FAILED'
> {}
