import { CodedError } from '@stratakv/core'

/** The data directory cannot be opened. Nothing in it was changed. */
export class DataDirectoryError extends CodedError<
  /** A newer version wrote the directory, in a format that this version cannot read. Nothing in it was changed. */
  | 'SERVER_DATA_DIRECTORY_TOO_NEW'
  /** A database that was not to be created does not exist. */
  | 'SERVER_DATA_DIRECTORY_MISSING'
  /** The process that has an embedded database open cannot be reached, or runs an incompatible version. */
  | 'SERVER_DATA_DIRECTORY_OWNER'
  /** The directory holds the data of another program. */
  | 'SERVER_FOREIGN_DATA_DIRECTORY'
  /** The marker file of the data directory cannot be read. The other files were not checked. */
  | 'SERVER_MARKER_CORRUPTION'
  /** The directory was created with another engine than the one that `storage.engine` or a part names. */
  | 'SERVER_ENGINE_MISMATCH'
  /** RocksDB cannot load here, and the directory, `storage.engine` or the node's role in a cluster calls for it. */
  | 'SERVER_ENGINE_UNAVAILABLE'
  /**
   * A required subdirectory is missing. The node refuses to start, because starting would recreate the subdirectory
   * without its data.
   */
  | 'SERVER_DATA_DIRECTORY_INCOMPLETE'
  /** The directory belongs to another cluster than the other PD members, or than its own `pd/`. */
  | 'SERVER_DATA_DIRECTORY_CLUSTER'
  /** The store or PD member has run from a newer copy of the directory. */
  | 'SERVER_DATA_DIRECTORY_OUTDATED'
> {}
