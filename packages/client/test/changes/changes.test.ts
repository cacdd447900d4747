import { ClosedError, noTelemetry, randomBelow, seededRandom, type Timestamp } from '@stratakv/core'
import { forSeeds, type SimulatedClock, simulatedClock } from '@stratakv/testkit'
import { encodeBytes } from '@stratakv/wasm'
import { beforeEach, describe, expect, it } from 'vitest'
import {
  CallAbortedError,
  type Change,
  type ChangeBatch,
  ChangesExpiredError,
  createClient,
  InvalidArgumentError,
  type TikvClient,
} from '../../src/index.ts'
import { ScriptedChanges, type Writes } from '../support/scripted-changes.ts'

const text = new TextDecoder()
const bytes = (key: string) => new TextEncoder().encode(key)

let clock: SimulatedClock
let store: ScriptedChanges
let client: TikvClient

function open(storeCount = 3): void {
  clock = simulatedClock()
  store = new ScriptedChanges(clock, storeCount)
  const { rpc, placementDriver } = store
  client = createClient({ rpc, placementDriver, clock, random: seededRandom(1), telemetry: noTelemetry() })
}

/** Runs until everything has settled and all scans have finished. */
async function settle(): Promise<void> {
  for (let round = 0; round < 4; round++) {
    await clock.advance(1000)
    store.stepScans(1000)
  }
  store.sendResolved()
  await clock.advance(1)
}

function show({ key, value }: Change): string {
  return value === undefined ? `delete ${text.decode(key)}` : `${text.decode(key)}=${text.decode(value)}`
}

/** Reads batches in the background. */
function reader(batches: AsyncIterable<ChangeBatch>) {
  const seen: ChangeBatch[] = []
  const done = (async () => {
    for await (const batch of batches) seen.push(batch)
  })()
  done.catch(() => {})
  return {
    done,
    seen,
    get shown() {
      return seen.flatMap(({ changes }) => changes.map(show))
    },
  }
}

describe('changes', () => {
  beforeEach(() => open())

  it('arrive in commit order across regions', async () => {
    store.cluster.split(encodeBytes(bytes('m')))
    const { shown } = await following(async () => {
      const early = store.timestamp()
      store.prewrite(early, new Map([['a', '1']]))
      store.write(new Map([['z', '2']]))
      await settle()
      store.commit(early, store.timestamp(), ['a'])
    })
    expect(shown).toEqual(['z=2', 'a=1'])
  })

  it('wait for a transaction that may still commit before them', async () => {
    const early = store.timestamp()
    const reading = reader(client.changes({ from: store.now }).batches())
    await settle()
    store.prewrite(early, new Map([['a', '1']]))
    store.write(new Map([['b', '2']]))
    await settle()
    expect(reading.shown).toEqual([])
    store.rollback(early, ['a'])
    await settle()
    expect(reading.shown).toEqual(['b=2'])
  })

  it('blocked by another store trigger one resolved timestamp request to it', async () => {
    store.cluster.split(encodeBytes(bytes('m')))
    store.cluster.transferLeader(encodeBytes(bytes('a')), 1)
    store.cluster.transferLeader(encodeBytes(bytes('z')), 2)
    for (const knows of [true, false]) {
      store.supportsDeregister = knows
      store.resolvedTsRequests.length = 0
      const stop = new AbortController()
      const reading = reader(client.changes({ from: store.now, signal: stop.signal }).batches())
      await settle()
      for (const value of ['1', '2']) {
        store.write(new Map([['a', value]]))
        await clock.advance(1)
      }
      expect(store.resolvedTsRequests).toEqual([2])
      await settle()
      expect(reading.shown).toEqual(['a=1', 'a=2'])
      store.write(new Map([['a', '3']]))
      await clock.advance(1)
      // TiKV 6.1 responded with an error, so it gets no further requests.
      expect(store.resolvedTsRequests).toEqual(knows ? [2, 2] : [2])
      stop.abort()
      await reading.done.catch(() => {})
    }
  })

  it('of one transaction arrive together, even across regions', async () => {
    store.cluster.split(encodeBytes(bytes('m')))
    const reading = reader(client.changes({ from: store.now }).batches())
    await settle()
    const startTs = store.timestamp()
    const writes: Writes = new Map([
      ['a', '1'],
      ['z', undefined],
    ])
    store.prewrite(startTs, writes)
    const commitTs = store.timestamp()
    store.commit(startTs, commitTs, ['a'])
    await settle()
    expect(reading.shown).toEqual([])
    store.commit(startTs, commitTs, ['z'])
    await settle()
    const batch = reading.seen.find(({ changes }) => changes.length > 0)
    expect(batch?.changes.map(show)).toEqual(['a=1', 'delete z'])
    expect(batch?.changes.map(({ timestamp }) => timestamp)).toEqual([commitTs, commitTs])
    expect(batch!.checkpoint >= commitTs).toBe(true)
  })

  it('are limited to the subscribed range', async () => {
    const { shown } = await following(
      async () => {
        store.write(new Map([['city/ulm', '1']]))
        store.write(new Map([['citz', '2']]))
        store.write(new Map([['cit', '3']]))
      },
      { prefix: 'city/' },
    )
    expect(shown).toEqual(['city/ulm=1'])
  })

  it('resume from a saved checkpoint without gaps or duplicates', async () => {
    store.write(new Map([['a', '1']]))
    const first = await following(async () => void store.write(new Map([['a', '2']])))
    store.write(new Map([['a', '3']]))
    const { checkpoint } = first.seen[first.seen.length - 1]!
    const second = await following(async () => void store.write(new Map([['a', '4']])), { from: checkpoint })
    expect([...first.shown, ...second.shown]).toEqual(['a=2', 'a=3', 'a=4'])
  })

  it('yield a new checkpoint once a second while idle', async () => {
    const reading = reader(client.changes().batches())
    await settle()
    const before = reading.seen.length
    for (let tick = 0; tick < 100; tick++) {
      store.sendResolved()
      await clock.advance(50)
    }
    const idle = reading.seen.slice(before)
    expect(idle.length).toBeGreaterThanOrEqual(4)
    expect(idle.length).toBeLessThanOrEqual(5)
    expect(idle.every(({ changes }) => changes.length === 0)).toBe(true)
  })

  it('are rejected below the GC safe point', async () => {
    store.now = 100n
    store.gcSafePoint = 50n
    const reading = reader(client.changes({ from: 49n }).batches())
    await settle()
    const error = await reading.done.catch((caught: unknown) => caught)
    expect(error).toBeInstanceOf(ChangesExpiredError)
    expect(error).toMatchObject({ from: 49n, safePoint: 50n })
    expect(store.subscriptionCount).toBe(0)
  })

  it('are retained for a named consumer, from its last processed checkpoint', async () => {
    const stop = new AbortController()
    const from = store.now
    const retention = { name: 'mailer', ttlSeconds: 30 }
    const batches = client.changes({ from, retention, signal: stop.signal }).batches()[Symbol.asyncIterator]()
    const first = batches.next()
    await settle()
    expect(store.holds).toEqual(new Map([['changes/mailer', from]]))
    const { checkpoint } = (await first).value as ChangeBatch
    await clock.advance(15_000)
    expect(store.holds.get('changes/mailer'), 'the first batch is still being processed').toBe(from)
    void batches.next().catch(() => {})
    await clock.advance(10_000)
    expect(store.holds.get('changes/mailer')).toBe(checkpoint)
    stop.abort()
    await settle()
    clock.assertIdle()
    expect(() => client.changes({ retention: { name: 'mailer', ttlSeconds: 0 } })).toThrow(InvalidArgumentError)
  })

  it('of raw keys need API V2', () => {
    expect(() => client.changes({ kind: 'raw' })).toThrow(InvalidArgumentError)
  })

  it('survive a store that treats a deregistration as a new subscription', async () => {
    store.supportsDeregister = false
    store.cluster.split(encodeBytes(bytes('m')))
    const reading = reader(client.changes({ from: store.now }).batches())
    await settle()
    store.cluster.merge(encodeBytes(bytes('a')))
    store.endStaleSubscriptions()
    store.write(new Map([['a', '1']]))
    store.write(new Map([['z', '2']]))
    await settle()
    await settle()
    expect(reading.shown).toEqual(['a=1', 'z=2'])
  })
})

describe('an iteration over changes', () => {
  beforeEach(() => open())

  it('releases all resources when the loop exits', async () => {
    const loop = (async () => {
      for await (const { key } of client.changes({ from: store.now })) return text.decode(key)
      return undefined
    })()
    await settle()
    expect(store.subscriptionCount).toBe(1)
    store.write(new Map([['a', '1']]))
    await settle()
    expect(await loop).toBe('a')
    await settle()
    expect(store.subscriptionCount).toBe(0)
    clock.assertIdle()
  })

  it('can be ended while it waits for a change', async () => {
    const changes = client.changes()[Symbol.asyncIterator]()
    const step = changes.next()
    await settle()
    await changes.return?.()
    expect(await step).toEqual({ done: true, value: undefined })
    await settle()
    expect(store.subscriptionCount).toBe(0)
    clock.assertIdle()
  })

  it('rejects when its signal is aborted, before and while it waits', async () => {
    for (const waits of [false, true]) {
      const stop = new AbortController()
      if (!waits) stop.abort('enough')
      const reading = reader(client.changes({ signal: stop.signal }).batches())
      await settle()
      stop.abort('enough')
      await expect(reading.done).rejects.toBeInstanceOf(CallAbortedError)
      await expect(reading.done).rejects.toMatchObject({ cause: 'enough' })
    }
    await settle()
    expect(store.subscriptionCount).toBe(0)
    clock.assertIdle()
  })

  it('rejects when the client is closed', async () => {
    const reading = reader(client.changes().batches())
    await settle()
    await client.close()
    await expect(reading.done).rejects.toBeInstanceOf(ClosedError)
    await expect(reader(client.changes().batches()).done).rejects.toBeInstanceOf(ClosedError)
  })
})

describe('the change buffer', () => {
  beforeEach(() => open())
  const value = 'x'.repeat(700)

  it.each([0, 30_000, undefined])(
    'loses nothing while one region is behind, with maxSpillBytes %s',
    async (maxSpillBytes) => {
      store.cluster.split(encodeBytes(bytes('m')))
      const held = store.timestamp()
      const reading = reader(client.changes({ from: store.now, maxBufferBytes: 20_000, maxSpillBytes }).batches())
      await settle()
      store.prewrite(held, new Map([['a', 'late']]))
      // 1000 bytes each, as the limit counts them: ten times the limit.
      for (let count = 0; count < 200; count++) {
        store.write(new Map([[`z${count}`, value]]))
        if (count % 10 === 0) await settle()
      }
      expect(reading.shown).toEqual([])
      store.commit(held, store.timestamp(), ['a'])
      for (let round = 0; round < 60; round++) await settle()
      expect(reading.shown).toEqual([...Array.from({ length: 200 }, (_, count) => `z${count}=${value}`), 'a=late'])
    },
  )

  it('pauses the streams while the consumer is slow', async () => {
    const batches = client
      .changes({ from: store.now, maxBufferBytes: 20_000, maxSpillBytes: 0 })
      .batches()
      [Symbol.asyncIterator]()
    const first = batches.next()
    await settle()
    await first
    for (let count = 0; count < 200; count++) {
      store.write(new Map([[`z${String(count).padStart(3, '0')}`, value]]))
      if (count % 10 === 0) await settle()
    }
    const seen: string[] = []
    while (seen.length < 200) {
      const step = batches.next()
      for (let round = 0; round < 3; round++) await settle()
      const batch = (await step).value as ChangeBatch
      const memory = batch.changes.reduce((sum, change) => sum + 300 + change.key.length + change.value!.length, 0)
      expect(memory).toBeLessThan(21_000)
      seen.push(...batch.changes.map(({ key }) => text.decode(key)))
    }
    expect(seen).toEqual(Array.from({ length: 200 }, (_, count) => `z${String(count).padStart(3, '0')}`))
    expect(store.requestCount, 'nothing is read twice').toBe(1)
    await batches.return?.()
  })

  it('accepts a single transaction that exceeds the limit', async () => {
    const { shown } = await following(
      async () => {
        store.write(new Map(Array.from({ length: 50 }, (_, count) => [`a${count}`, value])))
        store.write(new Map([['b', '1']]))
        for (let round = 0; round < 5; round++) await settle()
      },
      { maxBufferBytes: 10_000 },
    )
    expect(shown).toHaveLength(51)
    expect(shown[50]).toBe('b=1')
  })
})

/** Consumes changes while `work` runs and until all have arrived, and then ends the iteration. */
async function following(work: () => Promise<void>, options: Parameters<TikvClient['changes']>[0] = {}) {
  const stop = new AbortController()
  const reading = reader(client.changes({ from: store.now, ...options, signal: stop.signal }).batches())
  await settle()
  await work()
  await settle()
  stop.abort()
  await reading.done.catch(() => {})
  return { seen: reading.seen, shown: reading.shown }
}

it('replaying changes into a map matches the store at each checkpoint, under region changes and store failures', async () => {
  const keys = Array.from('abcdefghijkl')
  await forSeeds(150, async (_seed, random) => {
    open()
    store.supportsDeregister = randomBelow(random, 4) !== 0
    const pick = (count: number) => randomBelow(random, count)
    const maxBufferBytes = pick(2) === 0 ? 3000 : undefined
    const maxSpillBytes = [0, 2000, undefined][pick(3)]
    const replayed = new Map<string, string>()
    let checkpoint: Timestamp = store.now
    let last: Timestamp = checkpoint
    let stop = new AbortController()
    let reading = follow()
    function follow() {
      return (async () => {
        for await (const batch of client
          .changes({ from: checkpoint, signal: stop.signal, maxBufferBytes, maxSpillBytes })
          .batches()) {
          const once = new Set<string>()
          for (const { key, value, timestamp } of batch.changes) {
            expect(timestamp >= last, 'changes arrive in commit order').toBe(true)
            expect(timestamp > checkpoint, 'no change arrives twice').toBe(true)
            const name = `${timestamp} ${text.decode(key)}`
            expect(once.has(name), 'no change arrives twice in a batch').toBe(false)
            once.add(name)
            last = timestamp
            if (value === undefined) replayed.delete(text.decode(key))
            else replayed.set(text.decode(key), text.decode(value))
          }
          checkpoint = batch.checkpoint
          last = checkpoint
          expect(replayed).toEqual(store.contents(checkpoint))
        }
      })()
    }
    reading.catch(() => {})
    const open_: { startTs: Timestamp; commitTs: Timestamp | undefined; keys: string[] }[] = []
    for (let step = 0; step < 150; step++) {
      const free = keys.filter((key) => !store.isLocked(key) && pick(4) === 0)
      switch (pick(8)) {
        case 0:
        case 1: {
          if (free.length === 0) break
          const startTs = store.timestamp()
          store.prewrite(startTs, new Map(free.map((key) => [key, pick(4) === 0 ? undefined : `${startTs}`])))
          open_.push({ startTs, commitTs: undefined, keys: free })
          break
        }
        case 2:
        case 3: {
          const txn = open_[pick(open_.length || 1)]
          if (txn === undefined) break
          if (txn.commitTs === undefined && pick(4) === 0) store.rollback(txn.startTs, txn.keys.splice(0))
          else {
            txn.commitTs ??= store.timestamp()
            store.commit(txn.startTs, txn.commitTs, txn.keys.splice(0, 1 + pick(3)))
          }
          if (txn.keys.length === 0) open_.splice(open_.indexOf(txn), 1)
          break
        }
        case 4:
          store.injectRandomEvent(random, keys)
          break
        case 5:
          store.stepScans(1 + pick(4))
          break
        case 6:
          store.sendResolved()
          break
        case 7:
          if (pick(10) === 0) {
            stop.abort()
            await reading.catch((error: unknown) => expect(error).toBeInstanceOf(CallAbortedError))
            stop = new AbortController()
            reading = follow()
            reading.catch(() => {})
          }
          await clock.advance(pick(300))
          break
      }
    }
    for (const txn of open_) store.commit(txn.startTs, txn.commitTs ?? store.timestamp(), txn.keys)
    for (const storeId of [1, 2, 3]) store.start(storeId)
    const end = store.now
    for (let round = 0; round < 200 && checkpoint < end; round++) await settle()
    stop.abort()
    await reading.catch((error: unknown) => {
      if (!(error instanceof CallAbortedError)) throw error
    })
    expect(checkpoint >= end, 'all changes eventually arrive').toBe(true)
    expect(replayed).toEqual(store.contents(end))
    await client.close()
  })
})
