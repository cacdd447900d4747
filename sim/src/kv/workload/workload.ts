import type { Handle } from './handle.ts'

/** One use of the public API of `kv`. An instance serves all processes, and reports violations to the machine. */
export interface KvWorkload {
  /** The longest pause between steps. Several processes share this rate. */
  readonly maxPauseMs: number
  /** Starts the watches and consumers of a new handle. They run until it closes. */
  start?(handle: Handle): void
  step(handle: Handle): Promise<unknown>
  /** Checks that the background work of this handle makes progress. The faults and all steps have ended. */
  checkProgress?(handle: Handle): Promise<void>
  /** Checks the final data. */
  check?(handle: Handle): Promise<void>
}
