import { v1 } from '@stratakv/api-v2'
import {
  type ApiVersion,
  ClosedError,
  type KvEngine,
  type Logger,
  noTelemetry,
  type PlacementDriver,
  type RaftLogEngine,
  type RegionHeartbeat,
  unlimitedAdmission,
} from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { type EmbeddedPlacementDriver, openPlacementDriver } from '@stratakv/pd-server'
import { peerToMessage } from '@stratakv/proto'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { type Parts, StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { prometheusTelemetry } from '@stratakv/telemetry'
import { flushPromises, type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'
import { createReferenceChecksum } from '@stratakv/wasm'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createRawCommands } from '../../tikv-service/src/raw-commands.ts'
import { createTxnCommands } from '../../tikv-service/src/txn-commands.ts'
import { blames } from './support/composition.ts'
import { simulatedParts } from './support/simulated-node.ts'
import { bytes } from './support/test-node.ts'

let clock: SimulatedClock
let placementDriver: EmbeddedPlacementDriver
let node: StorageNode | undefined
let context: kvrpcpb.Context

beforeEach(async () => {
  clock = simulatedClock()
  const disk = createMemoryDisk({ random: seededRandom(1) })
  placementDriver = await openPlacementDriver(
    { fs: disk, clock, random: seededRandom(1), telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
})
afterEach(async () => {
  await node?.close()
  node = undefined
  await placementDriver.close()
  clock.assertIdle()
})

async function open(parts: Parts = {}, options: { logger?: Logger } = {}): Promise<StorageNode> {
  node = await StorageNode.open({
    defaultApiVersion: 1,
    ...options,
    config: { 'storage.engine': 'memory' },
    parts: { ...simulatedParts(clock, seededRandom(1)), placementDriver: () => placementDriver, ...parts },
  })
  const { region } = (await placementDriver.regionByKey(bytes('')))!
  const peer = peerToMessage(region.peers[0]!)
  context = kvrpcpb.Context.create({ regionId: region.id, regionEpoch: region.epoch, peer })
  return node
}

/** A Raft log whose writes block until the test releases them, so nothing is acknowledged meanwhile. */
function heldLog(): { raftLog: RaftLogEngine; hold(): () => void } {
  const raftLog = createMemoryRaftLog()
  const write = raftLog.write.bind(raftLog)
  let gate = Promise.resolve()
  raftLog.write = (...args) => gate.then(() => write(...args))
  return {
    raftLog,
    hold() {
      let release: () => void = () => {}
      gate = new Promise((resolve) => {
        release = resolve
      })
      return release
    },
  }
}

const prewriteRequest = (key: string, fields: Partial<kvrpcpb.PrewriteRequest> = {}) =>
  kvrpcpb.PrewriteRequest.create({
    context,
    mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key: bytes(key), value: bytes('v') })],
    primaryLock: bytes(key),
    startVersion: 10n,
    lockTtl: 3000,
    ...fields,
  })

/** No error in these tests may be reported as an internal error. */
const expectNoInternalError = (error: unknown) => expect(error).toBeUndefined()

describe('a store with custom parts', () => {
  it('uses every provided part', async () => {
    const requested = new Set<string>()
    const watched = <T extends object>(name: string, part: T): T =>
      new Proxy(part, {
        get(target, member) {
          requested.add(name)
          const value = Reflect.get(target, member) as unknown
          return typeof value === 'function' ? value.bind(target) : value
        },
      })
    const apiVersion: ApiVersion = v1()
    const node = await open({
      engine: () => watched('engine', createMemoryEngine()),
      telemetry: () => watched('telemetry', prometheusTelemetry({ clock }, { processMetrics: false })),
      apiVersion: () => watched('apiVersion', apiVersion),
      flowControl: () => watched('flowControl', unlimitedAdmission()),
      checksum: () => watched('checksum', createReferenceChecksum()),
      diskSpace: () => async () => {
        requested.add('diskSpace')
        return { capacityBytes: 1e9, availableBytes: 1e9 }
      },
    })
    const { storage } = internalsOf(node.store)
    const kv = { regionId: context.regionId }
    await storage.raw.put({ context: { kv }, key: bytes('k'), value: bytes('v') })
    await storage.raw.checksum({ context: { kv }, ranges: [{ start: bytes('a'), end: bytes('z') }] })
    expect([...requested].sort()).toEqual(['apiVersion', 'checksum', 'diskSpace', 'engine', 'flowControl', 'telemetry'])
  })

  it('periodically reports the store, its region and its disk space to PD', async () => {
    const received: string[] = []
    const listening: PlacementDriver = new Proxy(placementDriver as PlacementDriver, {
      get(target, member) {
        if (member === 'storeHeartbeat') received.push('store')
        if (member === 'openRegionHeartbeats') return listen
        const value = Reflect.get(target, member) as unknown
        return typeof value === 'function' ? value.bind(target) : value
      },
    })
    const listen: PlacementDriver['openRegionHeartbeats'] = (storeId, onOperator) => {
      const stream = placementDriver.openRegionHeartbeats(storeId, onOperator)
      const report = (heartbeat: RegionHeartbeat) => {
        received.push('region')
        return stream.report(heartbeat)
      }
      return { report, close: () => stream.close() }
    }
    const opened = await open({ placementDriver: () => listening, listener: () => ({ address: 'db1:20160' }) })
    expect(received).toEqual(['region', 'store'])
    // After the first ones, the store reports every 10 s, and its region every 60 s.
    await clock.advance(60_000)
    expect(received.filter((name) => name === 'store')).toHaveLength(1 + 6)
    expect(received.filter((name) => name === 'region')).toHaveLength(1 + 1)
    expect(placementDriver.storeRecord(opened.store.storeId)!.stats).toMatchObject({
      capacityBytes: opened.store.diskSpace.capacityBytes,
      availableBytes: expect.toSatisfy((bytes: number) => bytes > 0),
    })

    received.length = 0
    await opened.serve()
    expect(await placementDriver.store(opened.store.storeId)).toMatchObject({
      address: 'db1:20160',
      statusAddress: '',
      version: '6.1.0',
    })
    await opened.close()
    await clock.advance(60_000)
    // The last heartbeat marks the store as busy, so that it gets no more leaders.
    expect(received).toEqual(['store'])
  })

  it('rejects a durable engine without a durable log', async () => {
    const engine = createMemoryEngine()
    const durable: KvEngine = new Proxy(engine, {
      get: (target, name) =>
        name === 'supports' ? { ...target.supports, durable: true } : Reflect.get(target, name)?.bind(target),
    })
    await expect(open({ engine: () => durable })).rejects.toEqual(blames('part engine', 'it is durable'))
    await expect(engine.write([], { sync: true })).rejects.toBeInstanceOf(ClosedError)
  })

  it('continues after failed PD heartbeats', async () => {
    let isDown = false
    const flaky: PlacementDriver = new Proxy(placementDriver as PlacementDriver, {
      get(target, member) {
        if (isDown && member === 'storeHeartbeat') return () => Promise.reject(new Error('down'))
        const value = Reflect.get(target, member) as unknown
        return typeof value === 'function' ? value.bind(target) : value
      },
    })
    const warnings: string[] = []
    const logger = { debug() {}, info() {}, warn: (text: string) => warnings.push(text), error() {} }
    await open({ placementDriver: () => flaky }, { logger })
    isDown = true
    await clock.advance(20_000)
    expect(warnings).toEqual(['store heartbeat failed', 'store heartbeat failed'])
    isDown = false
    const heartbeats = vi.spyOn(placementDriver, 'storeHeartbeat')
    await clock.advance(20_000)
    expect(warnings).toHaveLength(2)
    expect(heartbeats).toHaveBeenCalledTimes(2)
  })

  it('closes the engine when the start fails', async () => {
    const engine = createMemoryEngine()
    const broken: PlacementDriver = new Proxy(placementDriver as PlacementDriver, {
      get(target, member) {
        if (member === 'storeHeartbeat') return () => Promise.reject(new Error('no response'))
        const value = Reflect.get(target, member) as unknown
        return typeof value === 'function' ? value.bind(target) : value
      },
    })
    await expect(open({ engine: () => engine, placementDriver: () => broken })).rejects.toThrow('no response')
    await expect(engine.write([], { sync: true })).rejects.toBeInstanceOf(ClosedError)
  })

  it('finishes accepted commands before closing, and fails later ones with the message that clients retry on', async () => {
    const { raftLog, hold } = heldLog()
    const opened = await open({ raftLog: () => raftLog })
    const raw = createRawCommands(internalsOf(opened.store).storage.raw, expectNoInternalError)
    const letGo = hold()
    const put = kvrpcpb.RawPutRequest.create({ context, key: bytes('k'), value: bytes('v') })
    const running = raw.rawPut(put)
    await flushPromises()
    const closing = opened.close()
    await flushPromises()
    expect((await raw.rawPut(put)).regionError?.message).toBe('TiKV is Closing')
    letGo()
    expect(await running).toMatchObject({ error: '', regionError: undefined })
    await closing
  })
})

describe('max_execution_duration_ms', () => {
  it('fails a command that waits too long for its latches with server_is_busy, without affecting the earlier one', async () => {
    const { raftLog, hold } = heldLog()
    const txn = createTxnCommands(
      internalsOf((await open({ raftLog: () => raftLog })).store).storage,
      expectNoInternalError,
    )
    const letGo = hold()
    const first = txn.kvPrewrite(prewriteRequest('k'))
    await flushPromises()
    const second = txn.kvPrewrite(
      prewriteRequest('k', { startVersion: 11n, context: { ...context, maxExecutionDurationMs: 100 } }),
    )
    await clock.advance(99)
    let hasResponded = false
    void Promise.resolve(second).then(() => {
      hasResponded = true
    })
    await flushPromises()
    expect(hasResponded).toBe(false)
    await clock.advance(1)
    expect((await second).regionError?.serverIsBusy?.reason).toBe('deadline is exceeded')
    letGo()
    expect(await first).toMatchObject({ errors: [], regionError: undefined })
  })
})
