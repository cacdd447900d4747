import type { Timestamp } from '@stratakv/core'
import type { Bytes } from '../bytes.ts'
import type { CallScope } from '../call-scope.ts'
import { BaseTransaction } from './base-transaction.ts'
import { Committer } from './committer.ts'

/**
 * An optimistic transaction. It locks nothing before its commit. The commit fails with WriteConflictError when another transaction has
 * committed one of the written keys meanwhile.
 */
export class Transaction extends BaseTransaction {
  /**
   * For keys that were read and must not change before the commit. If one has changed, the commit fails with WriteConflictError. Without
   * this, two transactions may each change what the other has only read.
   * @throws the errors of `put`
   */
  lock(...keys: readonly Bytes[]): void {
    this.checkActive()
    this.buffer.lock(this.env.bytes.written.takeKeys(keys))
  }

  protected commitBuffer(scope: CallScope): Promise<Timestamp | undefined> {
    return new Committer(this.env, this.txn, this.buffer.mutations(), this.options).commit(scope)
  }

  protected async releaseLocks(): Promise<void> {}
}
