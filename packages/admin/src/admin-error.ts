import { CodedError } from '@stratakv/core'

/** An inspection, a recovery or a maintenance task cannot start, or has failed. */
export class AdminError extends CodedError<
  /** A recovery cannot be done with the given directories or files. Nothing was changed. */
  | 'ADMIN_RECOVERY'
  /** Unsafe recovery was rejected, has failed or was interrupted. It can be started again. */
  | 'ADMIN_RECOVERY_FAILED'
  /** A store is a TiKV or lacks the module `gc`, or no store responds. Nothing was changed. */
  | 'ADMIN_GC_UNSUPPORTED'
  /** A store could not be made to free its space. The command can be repeated. */
  | 'ADMIN_GC_INCOMPLETE'
  /** Some keys of a keyspace could not be deleted. It is archived, and the command can be repeated. */
  | 'ADMIN_DELETION_INCOMPLETE'
  /** The data directory does not exist. */
  | 'DOCTOR_DIRECTORY_NOT_FOUND'
> {}
