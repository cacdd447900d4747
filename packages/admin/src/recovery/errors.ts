import { StrataError } from '@stratakv/core'

/** A recovery cannot be done with the given directories or files. Nothing was changed. */
export class RecoveryError extends StrataError {
  readonly code = 'ADMIN_RECOVERY'
}
