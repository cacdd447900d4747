import {
  type EngineIterator,
  EnginePoisonedError,
  type EngineReader,
  type KeyChange,
  type KvEngine,
  MiB,
  NoSpaceError,
  randomBelow,
} from '@stratakv/core'
import { kvEngineCompliance } from '@stratakv/core/compliance'
import { createMemoryEngine } from '@stratakv/memory'
import { openWriteBackEngine } from '@stratakv/raftstore'
import { flushPromises, seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'

const bytes = (text: string) => new TextEncoder().encode(text)
const put = (key: string, value = 'v'): KeyChange => ({ type: 'put', cf: 'lock', key: bytes(key), value: bytes(value) })
const insert = (key: string) => ({ ...put(key), isInsert: true })
const remove = (key: string): KeyChange => ({ type: 'delete', cf: 'lock', key: bytes(key) })
const unsynced = { sync: false }
const maxDelayMs = 100

/** The engine below applies a write at once, but completes it only when the test says so, unless `isPrompt` is set. */
function open({ isPrompt = false } = {}) {
  const [clock, base] = [simulatedClock(), createMemoryEngine()]
  const write = base.write.bind(base)
  const batches: string[] = []
  const pending: ((error?: Error) => void)[] = []
  base.write = async (batch, options) => {
    batches.push(batch.map(({ type, key }) => `${type} ${new TextDecoder().decode(key)}`).join(', '))
    await write(batch, options)
    if (!isPrompt)
      await new Promise<void>((resolve, reject) => pending.push((error) => (error ? reject(error) : resolve())))
  }
  const complete = async (error?: Error) => {
    await flushPromises()
    pending.shift()?.(error)
    await flushPromises()
  }
  return { clock, base, batches, complete, engine: openWriteBackEngine({ engine: base, clock }, { maxDelayMs }) }
}

kvEngineCompliance(
  { describe, it, expect },
  {
    async create() {
      const { engine } = open({ isPrompt: true })
      return { engine, dispose: () => engine.close() }
    },
  },
)

describe('a write-back engine', () => {
  it('flushes only the last change of each key, and nothing for an insert that was deleted', async () => {
    const { engine, clock, batches } = open({ isPrompt: true })
    for (const change of [put('a'), insert('b'), put('c'), remove('b'), remove('c'), put('a')])
      await engine.write([change], unsynced)
    await clock.advance(maxDelayMs - 1)
    expect(batches).toEqual([])
    await clock.advance(1)
    expect(batches).toEqual(['put a, delete c'])
    clock.assertIdle()
  })

  it('flushes without a delay at flushBytes', async () => {
    const base = createMemoryEngine()
    // A change counts as 512 bytes plus its key and value, so the fourth reaches the limit.
    const engine = openWriteBackEngine({ engine: base, clock: simulatedClock() }, { maxDelayMs, flushBytes: 2000 })
    const flushed: boolean[] = []
    for (const key of 'abcd') {
      await engine.write([put(key)], unsynced)
      await flushPromises()
      flushed.push((await base.get(put('a').cf, put('a').key)) !== undefined)
    }
    expect(flushed).toEqual([false, false, false, true])
  })

  it('flushes the delete of an insert that a flush has already taken', async () => {
    const { engine, clock, batches, complete } = open()
    await engine.write([insert('a')], unsynced)
    await clock.advance(maxDelayMs)
    await engine.write([remove('a')], unsynced)
    await complete()
    await clock.advance(maxDelayMs)
    expect(batches).toEqual(['put a', 'delete a'])
  })

  it('syncs only after the buffer is in the engine, and keeps later writes behind a synced one', async () => {
    const { engine, base, batches, complete } = open()
    base.syncWal = async () => void batches.push('sync')
    await engine.write([put('a')], unsynced)
    const calls = [engine.syncWal(), engine.write([put('b')], { sync: true }), engine.write([put('c')], unsynced)]
    await flushPromises()
    expect(batches).toEqual(['put a'])
    for (const _ of calls) await complete()
    await Promise.all(calls)
    expect(batches).toEqual(['put a', 'sync', 'put b', 'put c'])
  })

  it('makes writers wait while the engine is behind', async () => {
    const { engine } = open()
    const valueBytes = 100_000
    const maxBufferBytes = MiB(4)
    let acceptedCount = 0
    for (let index = 0; index < 100; index++)
      void engine.write([put(`${index}`, 'v'.repeat(valueBytes))], unsynced).then(() => acceptedCount++)
    await flushPromises()
    expect(acceptedCount * valueBytes).toBeLessThanOrEqual(maxBufferBytes)
  })

  it('keeps serving the buffer after a failed flush, and rejects writes and syncs', async () => {
    const { engine, base, clock, complete } = open()
    await engine.write([put('a')], unsynced)
    await clock.advance(maxDelayMs)
    // Now only the buffer has the key.
    await base.deleteRange('lock', bytes('a'), bytes('b'), unsynced)
    await complete(new NoSpaceError('/kv'))
    expect(await engine.get('lock', bytes('a'))).toEqual(bytes('v'))
    const poisoned = { code: 'ENGINE_POISONED', cause: expect.any(NoSpaceError) }
    await expect(engine.write([put('b')], unsynced)).rejects.toMatchObject(poisoned)
    await expect(engine.syncWal()).rejects.toMatchObject(poisoned)
    await engine.close()
  })

  it('reports a failed last flush from close', async () => {
    const { engine, complete } = open()
    await engine.write([put('a')], unsynced)
    const closed = expect(engine.close()).rejects.toThrow(EnginePoisonedError)
    await complete(new NoSpaceError('/kv'))
    await closed
  })

  it.each([1, 2, 3, 4, 5, 6])(
    'reads like the memory engine, through old snapshots and iterators too (seed %i)',
    async (seed) => {
      const random = seededRandom(seed)
      const below = (bound: number) => randomBelow(random, bound)
      const name = () => `k${below(30)}`
      const { engine, clock, complete } = open()
      // Each pair has the write-back engine's object first, and the reference second.
      const both: KvEngine[] = [engine, createMemoryEngine()]
      const readers: EngineReader[][] = [both]
      const iterators: EngineIterator[][] = []
      for (let step = 0; step < 3000; step++) {
        const [action, key] = [below(20), bytes(name())]
        const reader = readers[Math.max(0, readers.length - 1 - below(4)) * below(2)]!
        if (action < 5) {
          const first = name()
          const isNew = both[1]!.get('lock', bytes(first)) === undefined
          const batch = [isNew ? insert(first) : put(first, `${step}`), remove(name())]
          for (const each of both) await each.write(batch, unsynced)
        } else if (action === 5) await clock.advance(60)
        else if (action === 6) await complete()
        else if (action === 7) readers.push(both.map((each) => each.snapshot()))
        else if (action === 8)
          expect(await reader[0]!.getMany('lock', [key])).toEqual([await reader[1]!.get('lock', key)])
        else if (action === 9 || iterators.length === 0) {
          const options = {
            ...(below(2) && { lowerBound: key }),
            ...(below(2) && { upperBound: bytes(name()) }),
            keysOnly: below(4) === 0,
          }
          iterators.push(reader.map((each) => each.iterate('lock', options)))
        } else {
          const pair = iterators.at(-1 - below(Math.min(3, iterators.length)))!
          const moves = ['seek', 'seekForPrev', 'seekToFirst', 'seekToLast', 'next', 'prev'] as const
          const move = moves[pair[1]!.valid && below(5) > 0 ? 4 + below(2) : below(4)]!
          const seen = []
          for (const each of pair) seen.push((await each[move](key)) && [each.key, each.value])
          expect(seen[0], `${move} at step ${step}`).toEqual(seen[1])
        }
      }
    },
  )
})
