import { is, type LogIndex, type Term } from '@stratakv/core'

export type EntryType = 'normal' | 'conf-change' | 'conf-change-v2'

/** One record of the log. Its byte arrays belong to the log as soon as it is handed over: nobody may write to them any more. */
export interface Entry {
  readonly type: EntryType
  readonly term: Term
  readonly index: LogIndex
  /** The payload. The group's {@link ConfChangeCodec} writes membership changes. Empty in the first entry of each leader's term. */
  readonly data: Uint8Array
  /** Small flags of the caller that are stored with the entry. The core does not read them. */
  readonly context: Uint8Array
}

/** What a caller proposes: an entry before it has a term and an index. */
export type Proposal = Pick<Entry, 'type' | 'data' | 'context'>

export const entryTypeCheck = is.keyOf<EntryType>({ normal: true, 'conf-change': true, 'conf-change-v2': true })
export const entryCheck = is.having<Entry>({
  type: entryTypeCheck,
  term: is.anyNumber,
  index: is.anyNumber,
  data: is.bytes,
  context: is.bytes,
})
