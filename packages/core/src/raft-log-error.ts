import { CodedError } from './errors.ts'

/** A Raft log engine has rejected a read or a write. */
export class RaftLogError extends CodedError<
  /** An append would leave a gap between the log's last entry and the new ones. The whole write was rejected. */
  | 'RAFT_LOG_GAP'
  /** The entry has been compacted, so it can be neither read nor overwritten. */
  | 'RAFT_LOG_COMPACTED'
  /** The requested entries are beyond the end of the log. */
  | 'RAFT_LOG_UNAVAILABLE'
  /** A write exceeds the maximum batch size of the log. The whole write was rejected. */
  | 'RAFT_LOG_BATCH_TOO_LARGE'
  /**
   * An earlier failure left the tail of the log on disk in an unknown state, so the engine rejects all writes until it is
   * reopened. A failed sync is never retried, because the kernel may have dropped the dirty pages (Rebello et al., "Can
   * Applications Recover from fsync Failures?", USENIX ATC 2020).
   */
  | 'RAFT_LOG_POISONED'
> {}
