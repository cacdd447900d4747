import { type Rpc, type RpcCallStream, RpcStatusError, rpcStatus, seededRandom } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import type { Handshake } from '../src/transport/handshake.ts'
import { StoreConnection } from '../src/transport/store-connection.ts'

const [minBackoffMs, maxBackoffMs] = [1000, 8000]
const handshake = { clusterId: 7n, from: 1, to: 2 } as unknown as Handshake

/** A link to a store that accepts streams and ends each when the test tells it to. */
function openLink() {
  const clock = simulatedClock()
  const openedAt: number[] = []
  let end: ((error?: RpcStatusError) => void) | undefined
  const written: unknown[] = []
  const rpc = {
    unary: async (_address: string, _method: unknown, own: Handshake) => ({ ...own, from: own.to, to: own.from }),
    stream: () => {
      openedAt.push(clock.now())
      return {
        write: (batch: unknown) => written.push(batch) > 0,
        onMessage() {},
        onDrain() {},
        onEnd: (notify: (error?: RpcStatusError) => void) => {
          end = notify
        },
        cancel() {},
      } as unknown as RpcCallStream<unknown, unknown>
    },
  } as unknown as Rpc
  const deps = {
    rpc,
    clock,
    random: seededRandom(1),
    resolve: async () => '127.0.0.1:1',
    onSent() {},
    onDropped() {},
    onDown() {},
  }
  const link = new StoreConnection(deps, handshake, {
    maxQueueCount: 10,
    maxQueueBytes: 1000,
    maxBatchCount: 10,
    maxBatchBytes: 1000,
    minBackoffMs,
    maxBackoffMs,
  })
  const isOpenAfter = async (ms: number): Promise<boolean> => {
    const before = openedAt.length
    for (let waited = 0; waited < ms; waited += 10) {
      link.send(Uint8Array.of(1))
      await clock.advance(10)
    }
    return openedAt.length > before
  }
  return { clock, link, isOpenAfter, end: () => end?.(new RpcStatusError(rpcStatus.unavailable, 'ended')) }
}

describe('a link to a store that ends each stream', () => {
  it('backs off exponentially up to the maximum', async () => {
    const { link, end, isOpenAfter } = openLink()
    expect(await isOpenAfter(10)).toBe(true)
    for (const backoffMs of [1000, 2000, 4000, 8000, 8000]) {
      end()
      expect(await isOpenAfter(backoffMs / 2 - 20)).toBe(false)
      expect(await isOpenAfter(backoffMs / 2 + 40)).toBe(true)
    }
    link.close()
  })

  it('retries early when the other store sends something, subject to a minimum interval', async () => {
    const { link, end, isOpenAfter } = openLink()
    await isOpenAfter(10)
    for (let count = 0; count < 4; count++) {
      end()
      await isOpenAfter(maxBackoffMs)
    }
    end()
    link.onActivity()
    expect(await isOpenAfter(80)).toBe(false)
    link.onActivity()
    expect(await isOpenAfter(40)).toBe(true)
    link.close()
  })

  it('resets the backoff once a stream has stayed open long enough', async () => {
    const { clock, link, end, isOpenAfter } = openLink()
    await isOpenAfter(10)
    for (let count = 0; count < 4; count++) {
      end()
      await isOpenAfter(maxBackoffMs)
    }
    await clock.advance(maxBackoffMs)
    end()
    expect(await isOpenAfter(minBackoffMs + 20)).toBe(true)
    link.close()
  })
})
