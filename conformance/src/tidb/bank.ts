import assert from 'node:assert/strict'
import { type Clock, type Random, randomBelow, sleep } from '@stratakv/core'
import type { Database } from '@stratakv/kv'

const accountCount = 20
const initialBalance = 1000
const tellerCount = 2
const maxThinkMs = 200
const accountKeys = Array.from({ length: accountCount }, (_, index) => ['accounts', index])

interface Transfer {
  readonly from: number
  readonly to: number
  readonly amount: number
}

/** Transfers between accounts on `@stratakv/kv`. Each also writes a ledger entry, so that a lost transfer shows. */
export class Bank {
  /** The IDs of the acknowledged transfers, in the order of their acknowledgement. */
  readonly acknowledged: number[] = []
  /** Failed calls by the name of their error. */
  readonly errorCounts: Record<string, number> = {}
  /** Snapshots whose total was wrong. */
  readonly anomalies: string[] = []
  auditCount = 0
  readonly #db: Database
  readonly #clock: Clock
  readonly #random: Random
  #transferCount = 0
  #isStopped = false
  #running: Promise<unknown> | undefined

  constructor(db: Database, clock: Clock, random: Random) {
    this.#db = db
    this.#clock = clock
    this.#random = random
  }

  async start(): Promise<void> {
    await this.#db.transaction((tx) => {
      for (const key of accountKeys) tx.set(key, initialBalance)
    })
    const tellers = Array.from({ length: tellerCount }, () => this.#repeat(() => this.#transfer()))
    this.#running = Promise.all([...tellers, this.#repeat(() => this.#audit())])
  }

  /** Resolves when no call is in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async #repeat(operation: () => Promise<void>): Promise<void> {
    while (!this.#isStopped) {
      await operation().catch(({ name }: Error) => {
        this.errorCounts[name] = (this.errorCounts[name] ?? 0) + 1
      })
      await sleep(this.#clock, randomBelow(this.#random, maxThinkMs))
    }
  }

  async #transfer(): Promise<void> {
    const id = this.#transferCount++
    const from = randomBelow(this.#random, accountCount)
    const to = (from + 1 + randomBelow(this.#random, accountCount - 1)) % accountCount
    const amount = 1 + randomBelow(this.#random, 100)
    await this.#db.transaction(async (tx) => {
      const [source, target] = (await tx.getMany([accountKeys[from]!, accountKeys[to]!])) as number[]
      tx.set(accountKeys[from]!, source! - amount)
      tx.set(accountKeys[to]!, target! + amount)
      tx.set(['ledger', id], { from, to, amount })
    })
    this.acknowledged.push(id)
  }

  async #audit(): Promise<void> {
    const balances = (await this.#db.getMany(accountKeys)) as number[]
    const total = balances.reduce((sum, balance) => sum + balance, 0)
    if (total !== accountCount * initialBalance) this.anomalies.push(`a snapshot has the total ${total}`)
    this.auditCount++
  }
}

/** Checks that the ledger has the `acknowledged` transfers, and that the balances follow from the ledger. */
export async function checkBank(db: Database, acknowledged: readonly number[]): Promise<string> {
  assert(acknowledged.length > 0, 'no transfer was acknowledged')
  return db.transaction(async (tx) => {
    const expected = accountKeys.map(() => initialBalance)
    const ids = new Set<unknown>()
    for await (const { key, value } of tx.list(['ledger'])) {
      const { from, to, amount } = value as Transfer
      expected[from]! -= amount
      expected[to]! += amount
      ids.add(key[1])
    }
    assert.deepEqual(
      acknowledged.filter((id) => !ids.has(id)),
      [],
      'acknowledged transfers are missing',
    )
    assert.deepEqual(await tx.getMany(accountKeys), expected)
    return `the balances follow from ${ids.size} transfers`
  })
}
