import { AssertionError } from './errors.ts'

/** Throws {@link AssertionError} unless `condition` holds. `invariant` describes what should have been true. */
export function assert(condition: unknown, invariant: string): asserts condition {
  if (!condition) throw new AssertionError(invariant)
}

/** Marks a switch as exhaustive: compiles only while every case is handled. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable case: ${String(value)}`)
}
