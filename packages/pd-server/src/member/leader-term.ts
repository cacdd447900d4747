import { AssertionError, StrataError, type Term } from '@stratakv/core'
import { driverChecks } from '../cluster-problems.ts'
import type { Metadata } from '../metadata.ts'
import { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { PlacementDriverDeps, PlacementDriverOptions } from '../placement-driver-options.ts'
import type { MemberHealth } from './member-info.ts'

/** A period in which the leader's lease has expired, but a renewal is expected, as on a busy machine. */
export interface LeaseLapse {
  /** The PD instance of the term. Its state may be stale until the lease is renewed. */
  readonly driver: EmbeddedPlacementDriver
  /** Resolves when the lease is renewed, or when a renewal is no longer expected. Never rejects. */
  readonly ended: Promise<void>
}

/** Owns the PD instance for one leader term. */
export class LeaderTerm {
  readonly term: Term
  readonly driver: EmbeddedPlacementDriver
  #lapse: PromiseWithResolvers<void> | undefined

  /** @throws PD_METADATA_VALUE when the metadata is invalid */
  constructor(
    deps: PlacementDriverDeps,
    options: PlacementDriverOptions,
    metadata: Metadata,
    {
      term,
      ...leadership
    }: {
      readonly term: Term
      readonly isFailover: boolean
      readonly holdsLease: () => boolean
      readonly memberHealth: () => readonly MemberHealth[]
    },
  ) {
    this.term = term
    this.driver = new EmbeddedPlacementDriver(deps, options, metadata, { ...leadership, checks: driverChecks })
    // Persist the first TSO window before the first TSO request arrives. If the write fails, that request gets the
    // error.
    this.driver.timestamps(1).catch(rethrowUnexpected)
  }

  /** Returns the lapse that the next `endLapse` or `close` ends. */
  beginLapse(): LeaseLapse {
    this.#lapse ??= Promise.withResolvers()
    return { driver: this.driver, ended: this.#lapse.promise }
  }

  endLapse(): void {
    this.#lapse?.resolve()
    this.#lapse = undefined
  }

  /**
   * Closes the PD instance. Expected errors are ignored: a deposed leader cannot persist anything, and does not need
   * to.
   */
  async close(): Promise<void> {
    this.endLapse()
    await this.driver.close().catch(rethrowUnexpected)
  }
}

/** Error handler for background or retried work: ignores expected errors and rethrows those that indicate a bug. */
export function rethrowUnexpected(error: unknown): void {
  if (!(error instanceof StrataError) || error instanceof AssertionError) throw error
}
