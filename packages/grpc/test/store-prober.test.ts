import { type StoreMeta, sleep, unary } from '@stratakv/core'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { handshakeMethod } from '../src/transport/handshake.ts'
import { StoreProber } from '../src/transport/store-prober.ts'

const requestsPerProbe = 5

/** Store 1 probes store 2 over a link that delays each request by `delayMs`. */
function probeOver(delayMs: (request: { index: number; paddingBytes: number }) => number, intervalMs = 5000) {
  const clock = simulatedClock()
  const servers = new InProcessServers()
  let index = 0
  servers.serve('store2:20160', [
    unary(handshakeMethod, async ({ clusterId, from, to }, call) => {
      await sleep(clock, delayMs({ index: index++, paddingBytes: call.metadata('stratakv-padding')?.length ?? 0 }))
      return { clusterId, from: to, to: from }
    }),
  ])
  const placementDriver = { stores: async () => [{ id: 2, address: 'store2:20160' } as StoreMeta] }
  const deps = { clock, rpc: inProcessRpc({ clock }, servers), placementDriver }
  const prober = new StoreProber(deps, { clusterId: 7n, storeId: 1 }, intervalMs, requestsPerProbe)
  onTestFinished(() => prober.close())
  return { clock, prober, requestCount: () => index }
}

it('does not reach a store over a link that drops large packets', async () => {
  const { clock, prober } = probeOver(({ paddingBytes }) => (paddingBytes > 1400 ? 60_000 : 1))
  await clock.advance(20_000)
  expect(prober.results).toEqual({ 2: false })
})

it('reports a link that loses packets, until that ends', async () => {
  let isLossy = true
  const { clock, prober } = probeOver(({ index }) => (isLossy && index % 4 === 3 ? 205 : 1))
  await clock.advance(40_000)
  expect(prober.slowStores).toEqual([2])

  isLossy = false
  await clock.advance(30_000)
  expect(prober.slowStores).toEqual([])
})

it.each<[string, (request: { index: number }) => number]>([
  ['is long', () => 300],
  ['rarely loses a packet', ({ index }) => (index % 20 === 0 ? 205 : 1)],
])('does not report a link that %s', async (_, delayMs) => {
  const { clock, prober } = probeOver(delayMs)
  await clock.advance(60_000)
  expect(prober.results).toEqual({ 2: true })
  expect(prober.slowStores).toEqual([])
})

it('with a short interval, sends the additional requests that reveal packet loss only once in 5 s', async () => {
  const [intervalMs, roundCount] = [500, 20]
  const { clock, requestCount } = probeOver(() => 0, intervalMs)
  await clock.advance((roundCount + 0.5) * intervalMs)
  const lossRoundCount = 2
  expect(requestCount()).toBe(roundCount + lossRoundCount * (requestsPerProbe - 1))
})

it('with a short interval, measures packet loss in every round if the rounds are slow', async () => {
  const [intervalMs, requestMs] = [500, 1000]
  const { clock, requestCount } = probeOver(() => requestMs, intervalMs)
  const roundCount = 3
  await clock.advance(roundCount * (intervalMs + requestsPerProbe * requestMs))
  expect(requestCount()).toBe(roundCount * requestsPerProbe)
})
