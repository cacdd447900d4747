import { noTelemetry, RpcStatusError, rpcStatus } from '@stratakv/core'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { createClient, type TikvClient } from '../src/client.ts'
import { type Scripted, ScriptedCluster } from './support/scripted-cluster.ts'

const value = new TextEncoder().encode('v')
const readFrom = 'follower'
const leaderAddress = 'store-1:20160'

let cluster: ScriptedCluster
let raw: TikvClient['raw']

async function start(storeCount: number): Promise<void> {
  cluster = new ScriptedCluster(storeCount)
  const { rpc, placementDriver } = cluster
  raw = createClient({
    rpc,
    placementDriver,
    clock: simulatedClock(),
    random: seededRandom(1),
    telemetry: noTelemetry(),
  }).raw
  await raw.put('k', 'v')
  cluster.calls.length = 0
}

/** The store and the flag of each call since the start. */
const calls = () => cluster.calls.map(({ address, context }) => [address, context.replicaRead])

describe('a follower read', () => {
  beforeEach(() => start(3))

  it('goes to any of them, and never to the leader', async () => {
    for (let count = 0; count < 20; count++) expect(await raw.get('k', { readFrom })).toEqual(value)
    expect(await raw.batchGet(['k'], { readFrom })).toEqual([value])
    for await (const pair of raw.scan({}, { readFrom })) expect(pair.value).toEqual(value)
    expect(new Set(cluster.calls.map(({ address }) => address))).toEqual(new Set(['store-2:20160', 'store-3:20160']))
    expect(cluster.calls.every(({ context }) => context.replicaRead)).toBe(true)
  })

  const failures: Record<string, Scripted> = {
    'lags behind': { readIndexNotReady: { regionId: 1, reason: 'slow' } },
    'has lost its leader': { notLeader: { regionId: 1, leader: undefined } },
    'cannot be reached': new RpcStatusError(rpcStatus.unavailable, 'gone'),
  }
  for (const [name, failure] of Object.entries(failures)) {
    it(`is served by the leader immediately when the follower ${name}`, async () => {
      cluster.script.push(failure)
      expect(await raw.get('k', { readFrom })).toEqual(value)
      expect(calls()).toEqual([
        [expect.not.stringMatching(leaderAddress), true],
        [leaderAddress, false],
      ])
      cluster.script.push(failure)
      expect(await raw.batchGet(['k'], { readFrom })).toEqual([value])
    })
  }

  it('is served by the leader when there is no follower', async () => {
    await start(1)
    expect(await raw.get('k', { readFrom })).toEqual(value)
    expect(calls()).toEqual([[leaderAddress, false]])
  })
})
