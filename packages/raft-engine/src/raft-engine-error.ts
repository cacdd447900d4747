import { CodedError } from '@stratakv/core'

/** An error that is specific to Raft Engine or its tools. Those that any `RaftLogEngine` can throw are in `@stratakv/core`. */
export class RaftEngineError extends CodedError<
  /** A caller has used a key that the engine reserves for itself. */
  | 'RAFT_ENGINE_RESERVED_KEY'
  /** The target is neither empty nor an unfinished copy. It was not modified. */
  | 'RAFT_LOG_NOT_EMPTY'
  /** The source is itself an unfinished copy. */
  | 'RAFT_LOG_UNFINISHED_COPY'
  /** The source was modified during the copy, so the copy is inconsistent. The target remains marked as unfinished. */
  | 'RAFT_LOG_SOURCE_CHANGED'
  /** A log file has a format version that this engine does not know. */
  | 'RAFT_ENGINE_VERSION'
  /** There are no log files at the given paths. */
  | 'RAFT_ENGINE_LOG_NOT_FOUND'
  /** A repair rule is malformed or cannot be applied. */
  | 'RAFT_ENGINE_REPAIR_RULE'
  /**
   * No repair rule covers some holes (gaps in entry indexes), so the user must decide what to drop. The repair was not
   * applied.
   */
  | 'RAFT_ENGINE_REPAIR_UNRESOLVED'
  /** A file has changed since the repair was planned. The repair was not applied. */
  | 'RAFT_ENGINE_LOG_CHANGED'
  /**
   * The converted log does not have the same contents as its source. The converted log is left on disk for inspection.
   */
  | 'RAFT_ENGINE_CONVERSION'
  /** An option has an invalid value. The process should not start. */
  | 'RAFT_ENGINE_OPTION'
> {}
