import type { LogIndex, Term } from '@stratakv/core'

/** Whether an entry holds the application's data or a membership change. */
export type EntryType = 'normal' | 'conf-change' | 'conf-change-v2'

/** A log entry. The byte arrays of the entries that a node returns belong to its log, and must not be modified. */
export interface Entry {
  readonly type: EntryType
  readonly term: Term
  readonly index: LogIndex
  /**
   * The payload. For a membership change, it is encoded by the group's {@link ConfChangeCodec}. It is empty in the
   * no-op entry that a leader appends at the start of its term.
   */
  readonly data: Uint8Array
  /** Opaque application flags that are stored with the entry. */
  readonly context: Uint8Array
}

/** A proposed entry, before it is assigned a term and an index. */
export type Proposal = Pick<Entry, 'type' | 'data' | 'context'>
