import type { Outcome } from '../world/machine.ts'
import type { Handle } from './handle.ts'
import type { KvWorkload } from './workload.ts'

const accountCount = 4

/**
 * Asynchronous transactions move money between a few accounts, whose balances must always add up to zero. Each also
 * writes a receipt, and some await a write of another key outside the transaction.
 */
export class Transfers implements KvWorkload {
  readonly maxPauseMs = 1500
  readonly #outcomes = new Map<number, Outcome>()

  step(handle: Handle): Promise<unknown> {
    const transfers = Array.from({ length: 1 + handle.randomBelow(3) }, () => this.#transfer(handle))
    return Promise.all([...transfers, checkTotal(handle)])
  }

  async check(handle: Handle): Promise<void> {
    await checkTotal(handle)

    for (const [id, outcome] of this.#outcomes) {
      const commitCount = (await handle.db.get(['receipts', id])) ?? 0
      const allowed: unknown[] = { done: [1], failed: [0], unknown: [0, 1] }[outcome]
      if (!allowed.includes(commitCount))
        handle.machine.reportViolation(`transfer ${id} (${outcome}) was committed ${commitCount} times`)
    }
  }

  async #transfer(handle: Handle): Promise<void> {
    const id = handle.machine.nextId()
    const changes = [-id, id].map((amount) => ({ account: handle.randomBelow(accountCount), amount }))
    const hasNestedWrite = handle.randomBelow(3) === 0
    let attemptCount = 0

    this.#outcomes.set(id, 'unknown')
    const outcome = await handle.call((request) =>
      handle.subspace<number>(request, []).transaction(async (tx) => {
        request.checkContext('the transaction function')
        if (attemptCount++ > 0) handle.machine.count('transaction retries')
        const add = async (key: [string, number], amount: number) => tx.set(key, ((await tx.get(key)) ?? 0) + amount)

        for (const { account, amount } of changes) await add(['accounts', account], amount)
        if (hasNestedWrite) await handle.call(() => handle.db.set(['audit', handle.name], id))
        else await handle.sleepUpTo(10)
        await add(['receipts', id], 1)
      }),
    )
    this.#outcomes.set(id, outcome)
  }
}

function checkTotal(handle: Handle): Promise<unknown> {
  return handle.call(async (request) => {
    let total = 0
    for await (const { value } of handle.subspace<number>(request, ['accounts']).list()) total += value
    if (total !== 0) handle.machine.reportViolation(`the balances add up to ${total}`)
  })
}
