import { AssertionError } from './errors.ts'

/** Throws {@link AssertionError} unless `condition` holds. `invariant` describes what should have been true. */
export function assert(condition: unknown, invariant: string): asserts condition {
  if (!condition) throw new AssertionError(invariant)
}

/**
 * True if the environment has `STRATA_INVARIANTS=1`, as in our tests and the simulator. It enables the assertions that
 * are too expensive for production. They must have no side effects, so that both run the same code otherwise.
 */
export const checksInvariants = /* @__PURE__ */ readInvariantsSwitch()

function readInvariantsSwitch(): boolean {
  try {
    return process.env.STRATA_INVARIANTS === '1'
  } catch {
    // A browser has no environment, and Deno may deny access to it.
    return false
  }
}

/** Marks a switch as exhaustive: compiles only while every case is handled. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable case: ${String(value)}`)
}
