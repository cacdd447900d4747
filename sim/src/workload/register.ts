import type { TikvClient } from '@stratakv/client'
import { randomBelow } from '@stratakv/core'
import { findLinearizabilityViolation, type RegisterOperation } from '../check/linearizability.ts'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

const keyCount = 6

/**
 * Raw reads and compare-and-swaps on a few keys, checked for linearizability. A third of the reads go to followers.
 * Every value is written once, so a swap that is retried after a lost response takes effect at most once. Plain puts
 * cannot be checked this way, because a retry may overwrite a later write.
 */
export class RegisterWorkload implements Workload {
  readonly name = 'register'
  /** A stale read is observable only if several clients read each other's writes. */
  readonly clientCount = 4
  /**
   * One loop per key. If a network partition isolates a client together with the leader of one region, the loop for
   * that region's key keeps reading from that leader while the other loops are blocked on unreachable leaders.
   */
  readonly concurrency = keyCount
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #histories = new Map<string, RegisterOperation[]>()
  #logicalTime = 0
  #valueCount = 0

  async prepare(client: TikvClient): Promise<void> {
    for (let index = 0; index < keyCount; index++) {
      this.#histories.set(keyOf(index), [])
      await client.raw.put(keyOf(index), 'start', { atomic: true })
    }
  }

  async step({ client, random, loopIndex }: WorkloadClient): Promise<void> {
    const key = keyOf(loopIndex)
    const history = this.#histories.get(key)!
    const invokedAt = this.#logicalTime++
    let previous: string
    try {
      const readFrom = invokedAt % 3 === 0 ? 'follower' : 'leader'
      previous = decodeUtf8((await client.raw.get(key, { readFrom }))!)
      history.push({ type: 'read', invokedAt, returnedAt: this.#logicalTime++, value: previous })
      this.counts.done++
    } catch (error) {
      isOutcomeUnknown(error)
      this.counts.failed++
      return
    }
    if (randomBelow(random, 3) === 0) return
    const value = `v${++this.#valueCount}`
    const swap = { type: 'swap', previous, value, invokedAt: this.#logicalTime++ } as const
    try {
      const result = await client.raw.compareAndSwap(key, { previous, value })
      const returnedAt = this.#logicalTime++
      if (result.swapped) history.push({ ...swap, returnedAt })
      else history.push({ type: 'read', invokedAt: swap.invokedAt, returnedAt, value: decodeUtf8(result.previous!) })
      this.counts.done++
    } catch (error) {
      if (isOutcomeUnknown(error)) {
        history.push({ ...swap, returnedAt: undefined })
        this.counts.unknown++
      } else this.counts.failed++
    }
  }

  async check(client: TikvClient): Promise<string[]> {
    const violations: string[] = []
    for (const [key, history] of this.#histories) {
      const invokedAt = this.#logicalTime++
      const value = decodeUtf8((await client.raw.get(key))!)
      history.push({ type: 'read', invokedAt, returnedAt: this.#logicalTime++, value })
      const violation = findLinearizabilityViolation('start', history)
      if (violation !== undefined) violations.push(`register ${key} is not linearizable: ${violation}`)
    }
    return violations
  }
}

const keyOf = (index: number): string => `r/register/${index}`
