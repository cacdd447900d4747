import { CodedError } from '@stratakv/core'

/** An inspection or a recovery cannot start, or has failed. */
export class AdminError extends CodedError<
  /** A recovery cannot be done with the given directories or files. Nothing was changed. */
  | 'ADMIN_RECOVERY'
  /** Unsafe recovery was rejected, has failed or was interrupted. It can be started again. */
  | 'ADMIN_RECOVERY_FAILED'
  /** The data directory does not exist. */
  | 'DOCTOR_DIRECTORY_NOT_FOUND'
> {}
