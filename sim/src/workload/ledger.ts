import type { TikvClient } from '@stratakv/client'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

/**
 * Writes each key once with a raw put. At the end, every acknowledged key must exist with its value, and no other key
 * may exist unless its write had an unknown outcome. The keys are interleaved with transactional keys, so that regions
 * hold both raw and transactional keys, and either kind can become a split key.
 */
export class LedgerWorkload implements Workload {
  readonly name = 'ledger'
  readonly clientCount = 2
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #acknowledged = new Map<string, string>()
  readonly #attempted = new Map<string, string>()
  #keyCount = 0

  async prepare(): Promise<void> {}

  async step({ id, client, random }: WorkloadClient): Promise<void> {
    // Include a random letter in the key, so that the keys spread over regions whose split keys differ in that letter.
    const letter = String.fromCharCode(0x61 + (random.uint32() % 16))
    const key = `t/ledger/${letter}/${id}/${++this.#keyCount}`
    const value = `${key}:${'x'.repeat(random.uint32() % 200)}`
    this.#attempted.set(key, value)
    try {
      await client.raw.put(key, value)
      this.#acknowledged.set(key, value)
      this.counts.done++
    } catch (error) {
      if (isOutcomeUnknown(error)) this.counts.unknown++
      else {
        this.#attempted.delete(key)
        this.counts.failed++
      }
    }
  }

  async check(client: TikvClient): Promise<string[]> {
    const violations: string[] = []
    const found = new Map<string, string>()
    for await (const { key, value } of client.raw.scan({ start: 't/ledger/', end: 't/ledger0' })) {
      found.set(decodeUtf8(key), decodeUtf8(value))
    }
    for (const [key, value] of this.#acknowledged) {
      if (found.get(key) !== value)
        violations.push(`${key} was acknowledged, but is ${found.has(key) ? 'different' : 'lost'}`)
    }
    for (const [key, value] of found) {
      if (this.#attempted.get(key) !== value)
        violations.push(`${key} exists, but was never written or its write was reported as failed`)
    }
    return violations
  }
}
