import {
  type SnapshotChunks,
  SnapshotInterruptedError,
  type Transport,
  type TransportReceiver,
  unreachableIntervalMs,
} from '../src/transport.ts'
import type { TestApi } from './test-api.ts'

/** The network under test, initially without stores. */
export interface TransportFixture {
  /** Creates a store's transport, not yet started. After `close`, the store may be connected again. */
  connect(storeId: number): Promise<Transport>
  /** Resolves once all in-flight messages have arrived or been lost. */
  settle(): Promise<void>
  /** Advances the transports' clock. */
  advance(ms: number): Promise<void>
  dispose(): Promise<void>
}

/** Tells `transportCompliance` how to create the implementation under test. */
export interface TransportComplianceOptions {
  /** Called once for each test. */
  create(): Promise<TransportFixture>
  /** Maximum number of queued messages per destination store. */
  readonly maxQueueCount: number
  /** Maximum number of snapshots that a store sends concurrently. */
  readonly maxSnapshotCount: number
}

/** A receiver that records all messages, snapshots and notifications. */
class RecordingReceiver implements TransportReceiver {
  readonly messages: string[] = []
  readonly snapshots: string[] = []
  readonly interruptions: unknown[] = []
  readonly unreachable: number[] = []

  onMessage(from: number, message: Uint8Array): void {
    this.messages.push(`${from} ${toText(message)}`)
  }

  async onSnapshot(from: number, header: Uint8Array, chunks: AsyncIterable<Uint8Array>) {
    let content = ''
    try {
      for await (const chunk of chunks) content += toText(chunk)
    } catch (error) {
      this.interruptions.push(error)
      throw error
    }
    this.snapshots.push(`${from} ${toText(header)} ${content}`)
  }

  onUnreachable(storeId: number): void {
    this.unreachable.push(storeId)
  }
}

const toBytes = (text: string): Uint8Array => Uint8Array.from(text, (character) => character.charCodeAt(0))
const toText = (data: Uint8Array): string => Array.from(data, (byte) => String.fromCharCode(byte)).join('')
const chunksOf = (...parts: string[]): SnapshotChunks => ({
  async *open() {
    for (const part of parts) yield toBytes(part)
  },
})

/** Compliance suite for `Transport`. Tests its documented guarantees on a fault-free network. */
export function transportCompliance(t: TestApi, options: TransportComplianceOptions): void {
  const { describe, it, expect } = t

  /** The transports of stores 1 and 2, and what each store has received. */
  interface TransportPair {
    readonly one: Transport
    readonly two: Transport
    readonly receivedByOne: RecordingReceiver
    readonly receivedByTwo: RecordingReceiver
    readonly fixture: TransportFixture
  }

  const test = (
    name: string,
    body: (pair: TransportPair) => Promise<void>,
    secondReceiver: RecordingReceiver = new RecordingReceiver(),
  ): void =>
    it(name, async () => {
      const fixture = await options.create()
      const [one, two] = [await fixture.connect(1), await fixture.connect(2)]
      const receivedByOne = new RecordingReceiver()
      one.start(receivedByOne)
      two.start(secondReceiver)
      try {
        await body({ one, two, receivedByOne, receivedByTwo: secondReceiver, fixture })
      } finally {
        await one.close()
        await two.close()
        await fixture.dispose()
      }
    })

  describe('messages', () => {
    test('arrive with the ID of their sender, in both directions', async ({
      one,
      two,
      receivedByOne,
      receivedByTwo,
      fixture,
    }) => {
      expect([one.storeId, two.storeId]).toEqual([1, 2])
      expect(one.send(2, 7, toBytes('to two'))).toBe(true)
      expect(two.send(1, 8, toBytes('to one'))).toBe(true)
      await fixture.settle()
      expect(receivedByTwo.messages).toEqual(['1 to two'])
      expect(receivedByOne.messages).toEqual(['2 to one'])
      expect(one.counts()).toEqual({ sentCount: 1, droppedCount: 0 })
    })

    test('of a region keep their order', async ({ one, receivedByTwo, fixture }) => {
      const all = Array.from({ length: Math.min(50, options.maxQueueCount) }, (_, at) => `message ${at}`)
      for (const [at, text] of all.entries()) {
        one.send(2, 7, toBytes(text))
        if (at % 10 === 9) one.flush()
      }
      await fixture.settle()
      expect(receivedByTwo.messages).toEqual(all.map((text) => `1 ${text}`))
    })

    test('are never delivered synchronously', async ({ one, receivedByTwo, fixture }) => {
      one.send(2, 7, toBytes('later'))
      one.flush()
      expect(receivedByTwo.messages).toEqual([])
      await fixture.settle()
      expect(receivedByTwo.messages.length).toBe(1)
    })

    test('may be empty or contain any bytes', async ({ one, receivedByTwo, fixture }) => {
      const all = Uint8Array.from({ length: 256 }, (_, at) => at)
      one.send(2, 2 ** 53 - 1, all)
      one.send(2, 1, new Uint8Array(0))
      await fixture.settle()
      expect([...receivedByTwo.messages].sort()).toEqual(['1 ', `1 ${toText(all)}`])
    })

    test('are dropped and counted when the queue is full', async ({ one, receivedByTwo, fixture }) => {
      const results = Array.from({ length: options.maxQueueCount + 10 }, () => one.send(2, 7, toBytes('x')))
      expect(results.filter((isAccepted) => !isAccepted).length).toBe(10)
      await fixture.settle()
      expect(receivedByTwo.messages.length).toBe(options.maxQueueCount)
      expect(one.counts()).toEqual({ sentCount: options.maxQueueCount, droppedCount: 10 })
      expect(one.send(2, 7, toBytes('accepted again'))).toBe(true)
    })

    test('to an unknown store are dropped, with rate-limited notifications', async ({
      one,
      receivedByOne,
      fixture,
    }) => {
      for (let attempt = 0; attempt < 3; attempt++) {
        one.send(9, 7, toBytes('first attempt'))
        await fixture.settle()
      }
      expect(receivedByOne.unreachable).toEqual([9])
      expect(one.counts()).toEqual({ sentCount: 0, droppedCount: 3 })
      await fixture.advance(unreachableIntervalMs)
      one.send(9, 7, toBytes('later attempt'))
      await fixture.settle()
      expect(receivedByOne.unreachable).toEqual([9, 9])
    })

    test('reach a store that has reconnected', async ({ one, two, receivedByTwo, fixture }) => {
      await two.close()
      one.send(2, 7, toBytes('lost'))
      await fixture.settle()
      await fixture.advance(unreachableIntervalMs)
      const reconnected = await fixture.connect(2)
      const received = new RecordingReceiver()
      reconnected.start(received)
      one.send(2, 7, toBytes('found'))
      await fixture.settle()
      expect(received.messages).toEqual(['1 found'])
      expect(receivedByTwo.messages).toEqual([])
      await reconnected.close()
    })
  })

  describe('snapshots', () => {
    test('arrive complete', async ({ one, receivedByTwo }) => {
      expect(await one.sendSnapshot(2, 7, toBytes('head'), chunksOf('abc', 'def', 'g'))).toBe('accepted')
      expect(receivedByTwo.snapshots).toEqual(['1 head abcdefg'])
    })

    test('may have no content', async ({ one, receivedByTwo }) => {
      expect(await one.sendSnapshot(2, 7, toBytes('head'), chunksOf())).toBe('accepted')
      expect(receivedByTwo.snapshots).toEqual(['1 head '])
    })

    test('fail if their source fails', async ({ one, receivedByTwo, fixture }) => {
      const content: SnapshotChunks = {
        async *open() {
          yield toBytes('half')
          throw new RangeError('disk')
        },
      }
      expect(await one.sendSnapshot(2, 7, toBytes('head'), content)).toBe('source-failed')
      await fixture.settle()
      expect(receivedByTwo.snapshots).toEqual([])
      expect(receivedByTwo.interruptions[0]).toBeInstanceOf(SnapshotInterruptedError)
    })

    const rejectingReceiver = new RecordingReceiver()
    rejectingReceiver.onSnapshot = async () => {
      throw new RangeError('not wanted')
    }
    test(
      'may be rejected',
      async ({ one }) => {
        expect(await one.sendSnapshot(2, 7, toBytes('head'), chunksOf('abc'))).toBe('rejected')
      },
      rejectingReceiver,
    )

    test('to an unknown store are reported as unreachable', async ({ one, fixture }) => {
      const outcome = one.sendSnapshot(9, 7, toBytes('head'), chunksOf('abc'))
      await fixture.settle()
      expect(await outcome).toBe('unreachable')
    })

    for (const [closing, expected] of [
      ['one', 'closed'],
      ['two', 'unreachable'],
    ] as const) {
      test(`are interrupted when store ${closing} closes`, async (pair) => {
        let markStarted: () => void = () => {}
        const started = new Promise<void>((resolve) => {
          markStarted = resolve
        })
        const content: SnapshotChunks = {
          async *open() {
            yield toBytes('half')
            markStarted()
            await new Promise<void>(() => {})
          },
        }
        const outcome = pair.one.sendSnapshot(2, 7, toBytes('head'), content)
        await started
        await pair.fixture.settle()
        await pair[closing].close()
        await pair.fixture.settle()
        expect(await outcome).toBe(expected)
        expect(pair.receivedByTwo.snapshots).toEqual([])
        expect(pair.receivedByTwo.interruptions[0]).toBeInstanceOf(SnapshotInterruptedError)
      })
    }

    test('are limited in concurrency', async ({ one, receivedByTwo }) => {
      let release: () => void = () => {}
      const released = new Promise<void>((resolve) => {
        release = resolve
      })
      const content: SnapshotChunks = {
        async *open() {
          await released
          yield toBytes('x')
        },
      }
      const running = Array.from({ length: options.maxSnapshotCount }, (_, at) =>
        one.sendSnapshot(2, at + 1, toBytes('head'), content),
      )
      expect(await one.sendSnapshot(2, 99, toBytes('head'), content)).toBe('busy')
      release()
      expect([...new Set(await Promise.all(running))]).toEqual(['accepted'])
      expect(receivedByTwo.snapshots.length).toBe(options.maxSnapshotCount)
      expect(await one.sendSnapshot(2, 99, toBytes('head'), content)).toBe('accepted')
    })
  })

  describe('after close', () => {
    test('nothing is sent', async ({ one, receivedByTwo, fixture }) => {
      one.send(2, 7, toBytes('waits'))
      await one.close()
      await one.close()
      expect(one.send(2, 7, toBytes('late'))).toBe(false)
      one.flush()
      expect(await one.sendSnapshot(2, 7, toBytes('head'), chunksOf('abc'))).toBe('closed')
      await fixture.settle()
      expect([receivedByTwo.messages, receivedByTwo.snapshots]).toEqual([[], []])
      expect(one.counts()).toEqual({ sentCount: 0, droppedCount: 2 })
    })

    test('nothing is received', async ({ one, two, receivedByTwo, fixture }) => {
      one.send(2, 7, toBytes('in flight'))
      await two.close()
      await fixture.settle()
      expect(receivedByTwo.messages).toEqual([])
    })
  })
}
