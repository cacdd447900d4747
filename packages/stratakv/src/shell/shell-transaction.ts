import { type TikvClient, type Transaction, WriteConflictError } from '@stratakv/client'
import type { Timestamp } from '@stratakv/core'
import { formatKey } from '@stratakv/dashboard/internal'
import { CommandError } from '../command-error.ts'
import { DataClient } from '../data/data-client.ts'

/** An optimistic transaction of the shell. Its writes stay in this process until `commit`, so exiting discards them. */
export class ShellTransaction {
  readonly dataClient: DataClient
  readonly #txn: Transaction

  constructor(client: TikvClient, txn: Transaction) {
    this.#txn = txn
    this.dataClient = new DataClient(client, 'txn', txn)
  }

  /**
   * Resolves to the commit timestamp, or `undefined` if nothing was written.
   * @throws STRATAKV_SHELL_TRANSACTION after a conflict, and the other errors of `Transaction.commit`
   */
  async commit(): Promise<Timestamp | undefined> {
    // A read-only transaction has seen a consistent snapshot, so its reads need no conflict check.
    if (!this.dataClient.hasWritten) return void (await this.rollback())
    try {
      return await this.#txn.commit()
    } catch (cause) {
      if (!(cause instanceof WriteConflictError)) throw cause
      throw new CommandError(
        'STRATAKV_SHELL_TRANSACTION',
        `conflict: another transaction has written or locked the key ${formatKey(cause.key)} since this one began. ` +
          'Nothing was committed: run begin and repeat the commands',
        { cause },
      )
    }
  }

  rollback(): Promise<void> {
    return this.#txn.rollback()
  }
}
