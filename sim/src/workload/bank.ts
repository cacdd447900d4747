import type { BaseTransaction, TikvClient, TransactionMode } from '@stratakv/client'
import { randomBelow } from '@stratakv/core'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, maxLockWaitMs, type Workload, type WorkloadClient } from './workload.ts'

const accountCount = 8
const initialBalance = 100
const expectedTotal = accountCount * initialBalance

/**
 * Transfers money between accounts; every snapshot of all accounts must have the same total. Pessimistic transactions
 * lock both accounts first. Each transaction mode has its own accounts.
 */
export class BankWorkload implements Workload {
  readonly name: string
  readonly clientCount = 2
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #mode: TransactionMode
  readonly #prefix: string
  readonly #violations: string[] = []
  #checkCount = 0

  constructor(mode: TransactionMode = 'optimistic') {
    this.#mode = mode
    this.name = mode === 'optimistic' ? 'bank' : 'locked bank'
    this.#prefix = mode === 'optimistic' ? 't/bank/' : 't/acct/'
  }

  async prepare(client: TikvClient): Promise<void> {
    await client.txn((txn) => {
      for (let index = 0; index < accountCount; index++) txn.put(this.#keyOf(index), `${initialBalance}`)
    })
  }

  async step({ client, random }: WorkloadClient): Promise<void> {
    try {
      if (randomBelow(random, 3) === 0) await this.#checkSnapshot(client)
      else {
        const from = randomBelow(random, accountCount)
        const to = (from + 1 + randomBelow(random, accountCount - 1)) % accountCount
        const accounts = [this.#keyOf(from), this.#keyOf(to)]
        const amount = 1 + randomBelow(random, 20)
        if (this.#mode === 'optimistic') {
          await client.txn(async (txn) => transfer(txn, accounts, await txn.batchGet(accounts), amount))
        } else {
          const options = {
            mode: this.#mode,
            lockWaitTimeoutMs: this.#mode === 'pessimistic' ? maxLockWaitMs : undefined,
          }
          await client.txn(async (txn) => transfer(txn, accounts, await txn.lock(accounts), amount), options)
        }
      }
      this.counts.done++
    } catch (error) {
      if (isOutcomeUnknown(error)) this.counts.unknown++
      else this.counts.failed++
    }
  }

  /**
   * Checks the total balance in one snapshot. Every second check scans from the start of the key space, so that the
   * scan crosses regions whose boundary keys are raw (not memcomparable-encoded). Every third check uses follower
   * reads.
   */
  async #checkSnapshot(client: TikvClient): Promise<void> {
    const readFrom = ++this.#checkCount % 3 === 0 ? 'follower' : 'leader'
    const snapshot = await client.snapshot({ readFrom })
    const balances: (Uint8Array | undefined)[] = []
    if (this.#checkCount % 2 === 0) {
      for await (const { key, value } of snapshot.scan({ end: 't/c' })) {
        if (decodeUtf8(key).startsWith(this.#prefix)) balances.push(value)
      }
    } else
      balances.push(
        ...(await snapshot.batchGet(Array.from({ length: accountCount }, (_, index) => this.#keyOf(index)))),
      )
    const sum = balances.reduce((all, balance) => all + balanceOf(balance), 0)
    if (sum !== expectedTotal)
      this.#violations.push(
        `at ts ${snapshot.timestamp} the ${this.#mode} bank's balances sum to ${sum}, expected ${expectedTotal}`,
      )
  }

  async check(client: TikvClient): Promise<string[]> {
    await this.#checkSnapshot(client)
    return this.#violations
  }

  #keyOf(index: number): string {
    return `${this.#prefix}${index}`
  }
}

function transfer(
  txn: BaseTransaction,
  [from, to]: readonly string[],
  [source, target]: readonly (Uint8Array | undefined)[],
  amount: number,
): void {
  if (balanceOf(source) < amount) return
  txn.put(from!, `${balanceOf(source) - amount}`)
  txn.put(to!, `${balanceOf(target) + amount}`)
}

/** A missing account counts as 0, so that the check of the total balance detects it. */
const balanceOf = (value: Uint8Array | undefined): number => (value === undefined ? 0 : Number(decodeUtf8(value)))
