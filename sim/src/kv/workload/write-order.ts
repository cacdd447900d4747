import { randomBelow } from '@stratakv/core'
import { pick } from '../../pick.ts'
import type { Outcome } from '../world/machine.ts'
import type { Handle } from './handle.ts'
import type { Request } from './request.ts'
import type { KvWorkload } from './workload.ts'

const kinds = ['set', 'set', 'delete', 'increment', 'increment', 'transaction', 'transaction'] as const
/** The largest exceeds the 128 writes that `kv` has in flight. */
const burstSizes = [4, 4, 12, 12, 12, 30, 180]
const writesPerKey = 4
const abortedSignal = AbortSignal.abort()

type Value = number | undefined

interface Write {
  readonly kind: (typeof kinds)[number] | 'clear'
  readonly keys: readonly number[]
  /** The value to set, or the amount to add. */
  readonly operand: number
  outcome: Outcome
  /** What an increment has returned. */
  sum?: number
}

/**
 * Starts bursts of writes without awaiting them, and changes their arguments after each call. Each burst has its own
 * keys, whose values must be those of the writes in call order.
 */
export class WriteOrder implements KvWorkload {
  readonly maxPauseMs = 3000
  readonly #bursts: Write[][] = []

  step(handle: Handle): Promise<unknown> {
    const writes = randomBurst(handle)
    const burst = this.#bursts.push(writes) - 1

    return Promise.all(
      writes.map(async (write) => {
        const outcome = await handle.call((request) => execute(handle, request, burst, write))
        // `clear` is not atomic.
        write.outcome = write.kind === 'clear' && outcome === 'failed' ? 'unknown' : outcome
      }),
    )
  }

  async check({ db, machine }: Handle): Promise<void> {
    for (const [burst, writes] of this.#bursts.entries()) {
      const stored = new Map<unknown, number>()
      for await (const { key, value } of db.subspace<number>(['order', burst]).list()) stored.set(key[0], value)

      for (const key of new Set(writes.flatMap(({ keys }) => keys))) {
        const history = writes.filter(({ keys }) => keys.includes(key))
        if (history.reduce(possibleValuesAfter, [undefined]).includes(stored.get(key))) continue
        const calls = history.map(({ kind, operand, outcome, sum }) => `${kind} ${operand} (${sum ?? outcome})`)
        machine.reportViolation(`key ${key} of burst ${burst} is ${stored.get(key)} after ${calls.join(', ')}`)
      }
    }
  }
}

function randomBurst({ process: { random }, machine }: Handle): Write[] {
  const size = pick(random, burstSizes)
  const allKeys = Array.from({ length: Math.ceil(size / writesPerKey) }, (_, key) => key)
  const clearIndex = randomBelow(random, 2 * size)

  return Array.from({ length: size }, (_, index) => {
    const kind = index === clearIndex ? 'clear' : pick(random, kinds)
    const keys = Array.from({ length: kind === 'transaction' ? 2 : 1 }, () => pick(random, allKeys))
    return { kind, keys: kind === 'clear' ? allKeys : keys, operand: machine.nextId(), outcome: 'unknown' }
  })
}

async function execute(handle: Handle, request: Request, burst: number, write: Write): Promise<void> {
  const values = handle.subspace<number>(request, ['order'])
  const key = write.kind === 'clear' ? [burst] : [burst, write.keys[0]!]
  const options: { ttlMs?: number; signal?: AbortSignal } = {}
  const calls = {
    set: () => values.set(key, write.operand, options),
    delete: () => values.delete(key, options),
    clear: () => values.clear(key, options),
    async increment() {
      write.sum = await values.increment(key, write.operand, options)
    },
    transaction: () =>
      values.transaction((tx) => {
        request.checkContext('the transaction function')
        for (const each of write.keys) tx.set([burst, each], write.operand)
      }, options),
  }
  const result = calls[write.kind]()

  key.fill(-1)
  options.ttlMs = 1
  options.signal = abortedSignal
  await result
}

function possibleValuesAfter(before: readonly Value[], { kind, operand, outcome, sum }: Write): readonly Value[] {
  if (outcome === 'failed') return before

  const after = before.map((value) => {
    if (kind === 'increment') return (value ?? 0) + operand
    return kind === 'delete' || kind === 'clear' ? undefined : operand
  })
  if (outcome === 'unknown') return [...new Set([...before, ...after])]
  return after.filter((value) => sum === undefined || value === sum)
}
