import { noTelemetry, type Rpc, RpcStatusError, rpcStatus, sleep } from '@stratakv/core'
import { healthMethods } from '@stratakv/proto'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { createClient } from '../src/index.ts'
import { ScriptedCluster } from './support/scripted-cluster.ts'

const [first, second, third] = ['store-1:20160', 'store-2:20160', 'store-3:20160']

/** Three stores, of which the first is the leader, and a client that has written once. */
async function start() {
  const cluster = new ScriptedCluster(3)
  const clock = simulatedClock()
  const network = {
    /** Addresses that drop the client's packets, and addresses that refuse connections from `FROM>TO`. */
    dropping: new Set<string>(),
    refused: new Set<string>(),
    /** How long each store takes to execute a command. */
    delaysMs: new Map<string, number>(),
    lastProxy: undefined as string | undefined,
  }
  const rpc: Rpc = {
    ...cluster.rpc,
    async unary(address, method, request, { timeoutMs = 0, metadata } = {}) {
      const target = metadata?.['tikv-forwarded-host'] ?? address
      if (network.refused.has(`client>${address}`) || network.refused.has(`${address}>${target}`))
        throw new RpcStatusError(rpcStatus.unavailable, 'connection refused')
      const isHealthCheck = method.path === healthMethods.check.path
      const delayMs = network.dropping.has(address)
        ? timeoutMs
        : isHealthCheck
          ? 0
          : (network.delaysMs.get(target) ?? 0)
      if (delayMs > 0) await sleep(clock, Math.min(delayMs, timeoutMs))
      if (delayMs >= timeoutMs) throw new RpcStatusError(rpcStatus.deadlineExceeded, 'no response')
      if (isHealthCheck) return method.response.decode(new Uint8Array())
      network.lastProxy = target === address ? undefined : address
      return cluster.rpc.unary(target, method, request)
    },
  }
  const placementDriver = { ...cluster.placementDriver, regionById: async () => cluster.regions[0] }
  const client = createClient({ rpc, placementDriver, clock, random: seededRandom(1), telemetry: noTelemetry() })
  const put = (withinMs: number) => clock.settle(client.raw.put('key', 'value'), withinMs)
  await put(0)
  return { cluster, clock, network, client, put }
}

it('writes through a follower while the leader drops its packets, and directly again afterwards', async () => {
  const { clock, network, put } = await start()
  network.dropping.add(first)
  await put(3500)
  expect(network.lastProxy).toBe(second)
  await put(0)
  network.dropping.clear()
  for (let count = 0; count < 4; count++) {
    await clock.advance(1000)
    await put(0)
  }
  expect(network.lastProxy).toBe(undefined)
})

it('asks another peer at once for the leader of a region on a store that it knows to be unreachable', async () => {
  const { cluster, clock, network, put } = await start()
  network.dropping.add(first)
  await put(3500)
  await clock.advance(10_000)
  network.delaysMs.set(first, Number.POSITIVE_INFINITY)
  cluster.transferLeader(Buffer.from('key'), 3)
  await put(200)
})

it('tries the other peers without backoff when the leader has crashed', async () => {
  const { cluster, network, put } = await start()
  network.refused.add(`client>${first}`)
  cluster.transferLeader(Buffer.from('key'), 3)
  await put(0)
})

it('finds the new leader within a second of its election, although the followers named the old one until then', async () => {
  const { cluster, clock, network, client } = await start()
  for (const from of ['client', second, third]) network.refused.add(`${from}>${first}`)
  const written = client.raw.put('key', 'value')
  await clock.advance(5000)
  cluster.transferLeader(Buffer.from('key'), 3)
  await clock.settle(written, 1000)
})

it('tries another follower if the first cannot reach the leader either', async () => {
  const { network, put } = await start()
  network.refused.add(`client>${first}`).add(`${second}>${first}`)
  await put(1000)
  expect(network.lastProxy).toBe(third)
})

it('stops waiting for a deposed leader that is still reachable', async () => {
  const { cluster, clock, network, client } = await start()
  network.delaysMs.set(first, Number.POSITIVE_INFINITY)
  const written = client.raw.put('key', 'value')
  await clock.advance(11_000)
  cluster.transferLeader(Buffer.from('key'), 3)
  await clock.settle(written, 700)
  expect(cluster.calls.at(-1)?.address).toBe(third)
})

it('waits for a leader that is only slow', async () => {
  const { cluster, network, put } = await start()
  network.delaysMs.set(first, 8000)
  await put(8000)
  expect(cluster.calls).toHaveLength(2)
})
