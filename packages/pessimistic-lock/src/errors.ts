import { StrataError } from '@stratakv/core'

/** The transaction was the youngest in a cycle of lock waits. Undo its changes. It can then be retried at once. */
export class LockDeadlockError extends StrataError {
  readonly code = 'LOCK_DEADLOCK'
  /** The keys of the cycle. The holder of each waited for the next one, and that of the last for the first. */
  readonly keys: readonly string[]

  constructor(keys: readonly string[]) {
    super(`deadlock among ${keys.length} transactions: retry this one, or lock all of its keys in one call`)
    this.keys = keys
  }
}

/** A key was still locked after `waitTimeoutMs`. The transaction keeps the locks that it has. */
export class LockWaitTimeoutError extends StrataError {
  readonly code = 'LOCK_WAIT_TIMEOUT'
  readonly key: string

  constructor(key: string, timeoutMs: number) {
    super(`lock wait timed out after ${timeoutMs} ms: the holder is slow, or itself awaits this transaction`)
    this.key = key
  }
}

/** A transaction did not await a call of `lock`, so its section may not have run. This is a bug in the caller. */
export class LockNotAwaitedError extends StrataError {
  readonly code = 'LOCK_NOT_AWAITED'

  constructor() {
    super('the transaction did not await a call of lock(), so its section may not have run')
  }
}
