import { AssertionError, StrataError, type Term } from '@stratakv/core'
import { driverChecks } from '../cluster-problems.ts'
import type { Metadata } from '../metadata.ts'
import { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { PlacementDriverDeps, PlacementDriverOptions } from '../placement-driver-options.ts'
import type { MemberHealth } from './member-info.ts'

/** Owns the PD instance for one leader term. */
export class LeaderTerm {
  readonly term: Term
  readonly driver: EmbeddedPlacementDriver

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

  /**
   * Closes the PD instance. Expected errors are ignored: a deposed leader cannot persist anything, and does not need
   * to.
   */
  async close(): Promise<void> {
    await this.driver.close().catch(rethrowUnexpected)
  }
}

/** Error handler for background or retried work: ignores expected errors and rethrows those that indicate a bug. */
export function rethrowUnexpected(error: unknown): void {
  if (!(error instanceof StrataError) || error instanceof AssertionError) throw error
}
