import { CodedError } from '@stratakv/core'

/** A test has left timers or promises pending on a simulated clock. */
export class SimulationError extends CodedError<
  /** Some timers have neither fired nor been cancelled. */
  | 'TESTKIT_TIMERS_PENDING'
  /** A promise did not settle within the simulated time that the test allowed. */
  | 'TESTKIT_STILL_PENDING'
> {}
