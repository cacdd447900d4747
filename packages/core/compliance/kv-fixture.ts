import type { Kv } from '../src/kv.ts'
import type { Region } from '../src/region.ts'

/** A `Kv` under test, with one of its regions. */
export interface KvFixture {
  readonly kv: Kv
  /**
   * An empty region served by `kv`. Its range must contain every key that the suite uses. All of those keys start with
   * a lowercase letter.
   */
  readonly region: Region
  /** Size of the largest write that `kv` accepts. */
  readonly entryMaxBytes: number
  /** Injects write failures. Required if {@link KvComplianceOptions.failingSteps} is set. */
  readonly faults?: KvFaults
  /** Disposes of the fixture, including any Kv opened by {@link KvFaults.reopen}. */
  dispose(): Promise<void>
}

/** Tells `kvCompliance` how to create the implementation under test. */
export interface KvComplianceOptions {
  /** Called once for each test. */
  create(): Promise<KvFixture>
  /** Steps of a write that the fixture can make fail, e.g. `sync of the log`. */
  readonly failingSteps?: readonly string[]
}

/** Injects failures into the write path of a {@link Kv}. */
export interface KvFaults {
  /** Makes `step`, one of {@link KvComplianceOptions.failingSteps}, fail in every write from now on. */
  failAt(step: string): void
  /** Closes the Kv, reopens it from its on-disk data, and clears all injected failures. */
  reopen(): Promise<Kv>
}
