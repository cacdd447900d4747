import { InProcessServers, InvalidArgumentError, inProcessRpc, noTelemetry } from '@stratakv/core'
import { createMemoryDisk, createMemoryRaftLog } from '@stratakv/memory'
import * as api from '@stratakv/pd-server'
import * as service from '@stratakv/pd-server/service'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import {
  bootstrap,
  directory,
  key,
  region,
  report,
  sampleDriver,
  stats,
  storeMeta,
  wholeRange,
} from './sample-driver.ts'

const samples = [null, 1, 1n, 'text', true, Symbol('wrong'), [null], key('k'), () => {}]
const typeOf = (value: unknown) => Object.prototype.toString.call(value)

/** Copies of `valid` in which it, or one value inside it, has another type. */
function mistyped(valid: unknown): unknown[] {
  const whole = samples.filter((sample) => typeOf(sample) !== typeOf(valid))
  if (Array.isArray(valid))
    return [...whole, ...valid.flatMap((item, at) => mistyped(item).map((wrong) => valid.with(at, wrong)))]
  if ((valid as object).constructor !== Object) return whole
  return [
    ...whole,
    ...Object.entries(valid as object).flatMap(([name, item]) =>
      mistyped(item).map((wrong) => ({ ...(valid as object), [name]: wrong })),
    ),
  ]
}

/** Replaces each argument of each call in turn. */
async function expectRejections<T>(
  target: T,
  calls: { [K in keyof T]?: T[K] extends (...args: infer A) => unknown ? A : never },
) {
  for (const [name, args] of Object.entries(calls) as [string, unknown[]][]) {
    for (const [at, valid] of args.entries()) {
      for (const wrong of mistyped(valid)) {
        const call = async () =>
          (target as Record<string, (...args: unknown[]) => unknown>)[name]!(...args.with(at, wrong))
        expect(await call().catch((error) => error), `argument ${at} of ${name}`).toBeInstanceOf(InvalidArgumentError)
      }
    }
  }
}

it('rejects arguments of the wrong type and writes nothing', async () => {
  const { pd, disk } = await sampleDriver()
  await bootstrap(pd)
  let syncCount = 0
  disk.onSync(() => void syncCount++)
  const [whole, k] = [region(2, wholeRange), key('k')]
  const range = { key: k, rangeEnd: k }
  await expectRejections(pd, {
    setClientUrls: [['http://a']],
    setClusterVersion: ['6.1.0'],
    bootstrap: [storeMeta(1), whole],
    allocateIds: [1],
    putStore: [storeMeta(2)],
    removeStore: [1, { force: true }],
    cancelStoreRemoval: [1],
    setStoreLabels: [1, [{ key: 'a', value: 'b' }], { replace: true }],
    setStoreWeights: [1, { leader: 1, region: 1 }],
    setStoreLimit: [[1], 'add-peer', 1],
    storeLimit: [1, 'add-peer'],
    store: [1],
    stores: [{ includeTombstones: true }],
    storeHeartbeat: [stats(1)],
    reportResolvedTs: [1, 1n],
    regionHeartbeat: [report(whole)],
    openRegionHeartbeats: [1, () => {}],
    dropCachedRegion: [2],
    reportBuckets: [2, { version: 1, keys: [k] }],
    regionByKey: [k],
    regionBefore: [k],
    regionById: [2],
    regionsInRange: [k, k, 0],
    askSplit: [whole, 1],
    timestamps: [1],
    tryTimestamps: [1],
    advanceTimestamps: [1n],
    advanceTxnSafePoint: [1n],
    updateGcSafePoint: [1n, 'me'],
    updateServiceSafePoint: ['me', 1n, 1],
    keyspace: ['a'],
  })
  await expectRejections(pd.etcd, {
    get: [k],
    range: [range, 0],
    put: [k, k],
    delete: [range],
    transact: [
      {
        comparisons: [{ key: k, result: 'equal', target: { field: 'version', value: 0 } }],
        success: [{ kind: 'put', key: k, value: k }],
        failure: [{ kind: 'delete', range }],
      },
    ],
  })
  await expectRejections(pd.etcd, { attachedTo: [1n], eventsAt: [1], compact: [1], subscribe: [() => {}] })
  await expectRejections(pd.etcd.leases, { get: [1n], grant: [5], renew: [1n], revoke: [1n] })
  await expectRejections(api.etcdRecords(pd.etcd), { read: ['a'], replace: ['a', 0, 'b'] })
  await expectRejections(pd.gc, {
    setExternal: [true],
    advanceTxnSafePoint: [1n],
    advanceGcSafePoint: [1n],
    setBarrier: ['a', 1n, 1n],
    deleteBarrier: ['a'],
  })
  await expectRejections(pd.keyspaces, {
    create: [{ name: 'a', id: 1, config: { a: 'b' } }],
    setState: [1, 'disabled'],
    changeConfig: [0, new Map(), new Map()],
    subscribe: [() => {}],
  })
  await expectRejections(pd.settings, { change: [{}], changeWithTtl: [{}, 1] })
  await expectRejections(pd.rules, { change: [(set) => set] })
  await expectRejections(pd.regionLabels, { change: [[], ['a']], remove: ['a'] })
  await expectRejections(pd.coordinator, {
    checkNow: [[2]],
    scatter: [[2], 'a'],
    split: [2, 'use-keys', [k]],
    relocate: [2, 'a', [1], 1, [2]],
    merge: [2, 3],
    cancel: [2],
  })
  await expectRejections(pd.coordinator.schedulers, {
    add: ['a', {}],
    configure: ['a', {}],
    removeStore: ['a', 1],
    remove: ['a'],
    pause: ['a', 1],
  })
  await expectRejections(pd.coordinator.checkers, { pause: ['merge', 1] })
  await expect(pd.settings.change({ replicas: 1 } as never)).rejects.toMatchObject({ argument: 'changes.replicas' })
  for (const entry of [...Object.values(service), api.etcdRecords, api.readPlacementDriverRecords]) {
    await expect((async () => entry({} as never, {} as never))()).rejects.toThrow(InvalidArgumentError)
  }
  expect(syncCount).toBe(0)
})

it.each([
  ['openPlacementDriver', api.openPlacementDriver],
  ['PlacementDriverMember.open', api.PlacementDriverMember.open],
])('%s rejects wrong and unknown options before it creates the directory', async (_name, open) => {
  const [clock, random] = [simulatedClock(), seededRandom(1)]
  const fs = createMemoryDisk({ random })
  const deps = {
    fs,
    clock,
    random,
    telemetry: noTelemetry(),
    rpc: inProcessRpc({ clock }, new InProcessServers()),
    logEngine: createMemoryRaftLog(),
  }
  const valid = {
    directory,
    clientUrls: ['http://a:1'],
    name: 'a',
    rewriteAfterBytes: 1,
    placement: {},
    keyVisualizer: { columnMs: 1000 },
  }
  for (const options of [...mistyped(valid), { ...valid, dir: 'a' }, { ...valid, placement: { replicas: 1 } }]) {
    await expect(open(deps, options as never)).rejects.toThrow(InvalidArgumentError)
  }
  await expect(open({ ...deps, clock: Date as never }, valid)).rejects.toMatchObject({ argument: 'deps.clock' })
  await expect(open(deps, { ...valid, placement: { maxReplicas: 3n as never } })).rejects.toThrow(
    api.InvalidPdConfigError,
  )
  expect(await fs.stat(directory)).toBeUndefined()
})
