// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  composeTimestamp,
  emptyBytes,
  type Peer,
  type Region,
  sleep,
  systemClock,
  type Timestamp,
} from '@stratakv/core'
import { peerToMessage } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { type ConfigInput, StorageNode } from '@stratakv/server'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RpcClient, tikvMethods } from '../support/rpc-client.ts'
import { bytes } from '../support/test-node.ts'

const fastConfig: ConfigInput = {
  'server.addr': '127.0.0.1:0',
  'server.status-addr': '',
  'embedded-pd.addr': '127.0.0.1:0',
  'raftstore.raft-base-tick-interval': 50,
  'raftstore.pd-heartbeat-tick-interval': 1000,
  'raftstore.pd-store-heartbeat-tick-interval': 1000,
  'resolved-ts.advance-ts-interval': 100,
  'server.graceful-shutdown-timeout': 100,
}

let parent: string
const nodes: StorageNode[] = []

beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'stratakv-stale-'))
})
afterEach(async () => {
  for (const node of nodes.splice(0).reverse()) await node.close()
  await rm(parent, { recursive: true })
})

interface Started {
  readonly node: StorageNode
  readonly pd: string
  /** Address of the store. */
  readonly store: string
}

async function startNode(name: string, config: ConfigInput = {}): Promise<Started> {
  const node = await StorageNode.open({
    defaultApiVersion: 1,
    dataDir: join(parent, name),
    config: { ...fastConfig, ...config },
  })
  nodes.push(node)
  const { pd, store } = await node.serve()
  return { node, pd, store }
}

/** Polls until a value is found, bounded by the test's timeout. */
async function until<T>(found: () => Promise<T | undefined>): Promise<T> {
  const clock = systemClock()
  for (;;) {
    const value = await found()
    if (value !== undefined) return value
    await sleep(clock, 50)
  }
}

/** Sends stale reads to one replica. */
class StaleReader implements Disposable {
  readonly rpc: RpcClient
  readonly context: kvrpcpb.Context
  readonly address: string
  readonly peer: Peer

  constructor(address: string, region: Region, peer: Peer) {
    this.address = address
    this.peer = peer
    this.rpc = new RpcClient(address)
    this.context = kvrpcpb.Context.create({
      regionId: region.id,
      regionEpoch: region.epoch,
      peer: peerToMessage(peer),
      staleRead: true,
    })
  }

  get(key: string, version: Timestamp): Promise<kvrpcpb.GetResponse> {
    return this.rpc.call(
      tikvMethods.kvGet,
      kvrpcpb.GetRequest.create({ context: this.context, key: bytes(key), version }),
    )
  }

  /** Resolves when the replica's safe timestamp has reached `version`. */
  ready(key: string, version: Timestamp): Promise<kvrpcpb.GetResponse> {
    return until(async () => {
      const response = await this.get(key, version)
      return response.regionError?.dataIsNotReady === undefined ? response : undefined
    })
  }

  [Symbol.dispose](): void {
    this.rpc[Symbol.dispose]()
  }
}

describe('stale reads', () => {
  it('are served by each replica alone, even when all others are down, and never return a wrong value', async () => {
    const { node: first, pd } = await startNode('one')
    const { node: second } = await startNode('two', { 'pd.endpoints': [pd] })
    const { store: lastAddress } = await startNode('three', { 'pd.endpoints': [pd] })
    const { placementDriver } = first
    const { region, leader } = await until(async () => {
      const found = (await placementDriver.regionByKey(emptyBytes))!
      return found.region.peers.filter(({ role }) => role === 'voter').length === 3 ? found : undefined
    })
    const write = (value: string) => first.txn((txn) => txn.put('key', value))
    await write('old')
    const oldTs = await placementDriver.timestamps(1)
    await write('new')
    const newTs = await placementDriver.timestamps(1)
    const readers = await Promise.all(
      region.peers.map(async (peer) => {
        const { address } = (await placementDriver.store(peer.storeId))!
        return new StaleReader(address, region, peer)
      }),
    )
    for (const reader of readers) {
      expect(await reader.ready('key', newTs)).toMatchObject({ value: bytes('new'), regionError: undefined })
      expect(await reader.get('key', oldTs)).toMatchObject({ value: bytes('old'), regionError: undefined })
      const { safeTs } = await reader.rpc.call(tikvMethods.getStoreSafeTS, kvrpcpb.StoreSafeTSRequest.create())
      expect(safeTs).toBeGreaterThanOrEqual(newTs)
    }

    const snapshot = await first.snapshot({ ageMs: 1 })
    expect(await snapshot.get('key')).toEqual(bytes('new'))
    expect(await snapshot.batchGet(['key', 'other'])).toEqual([bytes('new'), undefined])

    // This transaction began before `newTs`, but can only commit after it.
    const leading = readers.find(({ peer }) => peer.id === leader!.id)!
    const prewritten = await leading.rpc.call(
      tikvMethods.kvPrewrite,
      kvrpcpb.PrewriteRequest.create({
        context: { ...leading.context, staleRead: false },
        mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key: bytes('locked'), value: bytes('later') })],
        primaryLock: bytes('locked'),
        startVersion: oldTs,
        lockTtl: 10_000,
      }),
    )
    expect(prewritten).toMatchObject({ errors: [], regionError: undefined })
    expect(await leading.get('locked', newTs)).toMatchObject({
      notFound: true,
      error: undefined,
      regionError: undefined,
    })

    await second.close()
    await first.close()
    const last = readers.find(({ address }) => address === lastAddress)!
    expect(await last.get('key', newTs)).toMatchObject({ value: bytes('new'), regionError: undefined })
    expect(await last.get('key', oldTs)).toMatchObject({ value: bytes('old'), regionError: undefined })
    const later = newTs + composeTimestamp(3_600_000, 0)
    const { regionError } = await last.get('key', later)
    expect(regionError?.dataIsNotReady).toMatchObject({ regionId: region.id, peerId: last.peer.id })
    expect(regionError?.dataIsNotReady?.safeTs).toBeLessThan(later)
    for (const reader of readers) reader[Symbol.dispose]()
  })
})
