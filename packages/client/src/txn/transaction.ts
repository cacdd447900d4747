import type { Timestamp } from '@stratakv/core'
import type { Bytes } from '../bytes.ts'
import type { CallScope } from '../call-scope.ts'
import { BaseTransaction } from './base-transaction.ts'
import { Committer } from './committer.ts'

/**
 * An optimistic transaction, which acquires no locks until it commits. The commit fails with WriteConflictError if
 * another transaction has committed a write to one of its written keys since this one started.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { StorageNode } from '@stratakv/server'
 *
 * // An embedded node has the same methods as a client.
 * await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
 * await node.txn((txn) => txn.put('balance', '10'))
 *
 * // After a conflict, the function runs again.
 * const left = await node.txn(async (txn) => {
 *   const balance = Number(new TextDecoder().decode(await txn.get('balance'))) - 3
 *   txn.put('balance', String(balance))
 *   return balance
 * })
 * assert.equal(left, 7)
 * ```
 */
export class Transaction extends BaseTransaction {
  /**
   * Adds keys to the conflict check without writing them: if another transaction has changed one since this one
   * started, the commit fails with WriteConflictError.
   * Use it on keys that were only read, to prevent write skew.
   * @throws the errors of `put`
   */
  lock(...keys: readonly Bytes[]): void {
    this.checkActive()
    this.buffer.lock(this.env.bytes.writeSlab.copyKeys(keys))
  }

  protected commitBuffer(scope: CallScope): Promise<Timestamp | undefined> {
    return new Committer(this.env, this.txn, this.buffer.mutations(), this.options).commit(scope)
  }

  protected async releaseLocks(): Promise<void> {}
}
