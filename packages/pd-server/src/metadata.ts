import type { MetadataChange } from './metadata-format.ts'
import type { EntrySource } from './persisted-values.ts'

export type { MetadataChange } from './metadata-format.ts'

/**
 * PD's durable state: a small map from strings to bytes. It is implemented by {@link MetadataStore} for a standalone
 * PD, and by a Raft-replicated map for a multi-member PD.
 */
export interface Metadata extends EntrySource {
  /**
   * Commits the changes atomically, and resolves when they are durable. Commits become visible and resolve in the order
   * of the calls. The implementation takes ownership of the values.
   * @throws PD_BUSY, PD_LIMIT, ClosedError, or an implementation-specific error if writes are no longer
   * possible
   */
  commit(changes: readonly MetadataChange[]): Promise<void>
  /**
   * Checks that this PD still has exclusive write access, so that no other member can have changed the entries. Must be
   * cheap: it is called for each TSO request.
   * @throws PdNotLeaderError
   */
  checkLeadership(): void
}
