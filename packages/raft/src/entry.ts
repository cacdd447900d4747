import { is, type LogIndex, type Term } from '@stratakv/core'

export type EntryType = 'normal' | 'conf-change' | 'conf-change-v2'

/** A log entry. Its byte arrays belong to the log once it is passed in, and must not be modified afterwards. */
export interface Entry {
  readonly type: EntryType
  readonly term: Term
  readonly index: LogIndex
  /**
   * The payload. The group's {@link ConfChangeCodec} encodes membership changes. Empty in the first entry of each
   * leader's term.
   */
  readonly data: Uint8Array
  /** Opaque application flags that are stored with the entry. */
  readonly context: Uint8Array
}

/** A proposed entry, before it is assigned a term and an index. */
export type Proposal = Pick<Entry, 'type' | 'data' | 'context'>

export const entryTypeCheck = is.keyOf<EntryType>({ normal: true, 'conf-change': true, 'conf-change-v2': true })
export const entryCheck = is.having<Entry>({
  type: entryTypeCheck,
  term: is.anyNumber,
  index: is.anyNumber,
  data: is.bytes,
  context: is.bytes,
})
