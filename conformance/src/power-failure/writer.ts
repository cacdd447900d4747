import { type TikvClient, TransactionRolledBackError, WriteConflictError } from '@stratakv/client'
import { type Random, randomBelow, type Timestamp } from '@stratakv/core'

export const keyCount = 100

/** The keys of all writers interleave, so that every region has some of each. */
export const keyPrefix = (index: number) => `${String(index).padStart(3, '0')}/`

type Mode = 'raw' | 'two-phase' | 'async-commit' | 'one-phase'
/** `undefined` is a deletion. */
type Writes = Map<string, string | undefined>

/** Writes its own keys, one call at a time, and so knows which states a recovery may produce. */
export class Writer {
  acknowledgedCount = 0
  lastCommitTs: Timestamp = 0n
  readonly mode: Mode
  readonly #name: string
  readonly #random: Random
  #acknowledged: Writes = new Map()
  /** The call that has no response, which may have taken effect completely or not at all. */
  #pending: Writes = new Map()
  #callCount = 0

  constructor(name: string, mode: Mode, random: Random) {
    this.#name = name
    this.mode = mode
    this.#random = random
  }

  /** Writes until a call fails for another reason than a rollback. */
  async run(client: TikvClient, signal: AbortSignal): Promise<never> {
    for (;;) {
      this.#pending = new Map(Array.from({ length: this.mode === 'raw' ? 1 : 3 }, () => this.#nextWrite()))
      try {
        await this.#write(client, signal)
        for (const [key, value] of this.#pending) this.#acknowledged.set(key, value)
        this.acknowledgedCount++
      } catch (error) {
        // On a busy machine, a transaction can outlive its locks and be rolled back. It must then have no effect.
        if (!(error instanceof WriteConflictError || error instanceof TransactionRolledBackError)) throw error
      }
      this.#pending = new Map()
    }
  }

  /** Compares the recovered keys of this writer's mode with its writes, and describes the first difference. */
  check(recovered: ReadonlyMap<string, string>): string | undefined {
    const keys = Array.from({ length: keyCount }, (_, index) => this.#key(index))
    const differing = (state: Writes) => keys.find((key) => state.get(key) !== recovered.get(key))
    const withPending = new Map([...this.#acknowledged, ...this.#pending])
    if (differing(withPending) === undefined) this.#acknowledged = withPending
    this.#pending = new Map()
    const key = differing(this.#acknowledged)
    const label = (value: string | undefined) => value?.split(':')[0] ?? 'nothing'
    return (
      key && `${this.mode} key ${key}: expected ${label(this.#acknowledged.get(key))}, got ${label(recovered.get(key))}`
    )
  }

  #key(index: number): string {
    return `${keyPrefix(index)}${this.#name}`
  }

  /** Some values are large and incompressible, so that log files rotate and memtables are flushed. */
  #nextWrite(): [string, string | undefined] {
    const random = this.#random
    const key = this.#key(randomBelow(random, keyCount))
    if (randomBelow(random, 10) === 0) return [key, undefined]
    const length = randomBelow(random, randomBelow(random, 4) === 0 ? 4000 : 30)
    return [key, `write ${++this.#callCount}:${Array.from({ length }, () => random.uint32().toString(36)).join('')}`]
  }

  async #write(client: TikvClient, signal: AbortSignal): Promise<void> {
    if (this.mode === 'raw') {
      const [key, value] = [...this.#pending][0]!
      return value === undefined ? client.raw.delete(key, { signal }) : client.raw.put(key, value, { signal })
    }
    const [asyncCommit, onePhaseCommit] = [this.mode === 'async-commit', this.mode === 'one-phase']
    const txn = await client.begin({ asyncCommit, onePhaseCommit, signal })
    for (const [key, value] of this.#pending) {
      if (value === undefined) txn.delete(key)
      else txn.put(key, value)
    }
    this.lastCommitTs = (await txn.commit({ signal }))!
  }
}
