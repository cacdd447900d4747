import { NoSpaceError, type RegionError, StoreDiskFullError, type StoreId, StoreStoppedError } from '@stratakv/core'

const outOfSpaceReason =
  'no space left on the disk: this store accepts no writes until it is restarted, which `stratakv server` does when there is space'

/** Returns the error for writes that arrive after an engine has failed. Such writes are never applied. */
export function writeErrorAfterFailure(storeId: StoreId, failure: Error): RegionError {
  // After running out of space once, an engine rejects later writes with a different error whose cause is the
  // NoSpaceError.
  const isOutOfSpace = failure instanceof NoSpaceError || failure.cause instanceof NoSpaceError
  if (isOutOfSpace) return new StoreDiskFullError([storeId], outOfSpaceReason, { cause: failure })
  return new StoreStoppedError(storeId, { cause: failure })
}
