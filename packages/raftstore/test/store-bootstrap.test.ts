import {
  type BootstrapOutcome,
  emptyBytes,
  type KeyChange,
  type KvEngine,
  noTelemetry,
  type PlacementDriver,
  type Region,
} from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine, type MemoryDisk } from '@stratakv/memory'
import { type EmbeddedPlacementDriver, openPlacementDriver } from '@stratakv/pd-server'
import {
  applyStateKey,
  dataKey,
  joinCluster,
  loadRegions,
  prepareBootstrapKey,
  regionStateKey,
  type StoreDescription,
  storeIdentKey,
} from '@stratakv/raftstore'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { encodeRegionState } from '../src/state-records.ts'

const description: StoreDescription = {
  address: '127.0.0.1:20160',
  peerAddress: '',
  statusAddress: '',
  version: '6.1.0',
  gitHash: '',
  state: 'up',
  labels: [],
  startTimestamp: 0,
  deployPath: '',
}

function openPd(disk: MemoryDisk, seed = 1): Promise<EmbeddedPlacementDriver> {
  return openPlacementDriver(
    { fs: disk, clock: simulatedClock(), random: seededRandom(seed), telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
}

/** Runs the startup steps up to where the store would serve requests. */
async function openStore(engine: KvEngine, pd: PlacementDriver, own: StoreDescription = description) {
  const identity = await joinCluster(engine, pd, own)
  return { identity, regions: await loadRegions(engine) }
}

const newDisk = () => createMemoryDisk({ random: seededRandom(7) })

/** The process ends here: nothing after this step happens. */
class Crash extends Error {}

/** Where a start may crash: before or after one of its durable steps. */
interface CrashPoint {
  /** Counts the durable steps of a start from 1. */
  readonly step: number
  /** `lost`: the step did not happen. `unacknowledged`: it happened, but its response was lost. */
  readonly outcome: 'lost' | 'unacknowledged'
}

/** Records the names of the durable steps of a start, in order, and crashes at `at`. */
function crashing(engine: KvEngine, pd: PlacementDriver, at: CrashPoint | undefined) {
  const taken: string[] = []
  const take = async <T>(name: string, run: () => Promise<T>): Promise<T> => {
    taken.push(name)
    const isCrashPoint = at?.step === taken.length
    if (isCrashPoint && at.outcome === 'lost') throw new Crash(name)
    const response = await run()
    if (isCrashPoint) throw new Crash(name)
    return response
  }
  const nameOf = (changes: readonly KeyChange[]) =>
    changes.map(({ type, cf, key }) => `${type} ${cf} ${Buffer.from(key).toString('hex')}`).join(', ')
  const wrap = <T extends object>(target: T, replaced: Partial<T>): T =>
    new Proxy(target, {
      get(inner, name) {
        if (name in replaced) return replaced[name as keyof T]
        const value = Reflect.get(inner, name) as unknown
        return typeof value === 'function' ? value.bind(inner) : value
      },
    })
  return {
    taken,
    engine: wrap(engine, {
      write: (changes, options) => {
        expect(options.sync, 'each step is durable before the next').toBe(true)
        return take(nameOf(changes), () => engine.write(changes, options))
      },
    }),
    pd: wrap(pd, {
      allocateIds: (count) => take(`pd allocates ${count}`, () => pd.allocateIds(count)),
      bootstrap: (store, region) => take('pd bootstraps', () => pd.bootstrap(store, region)),
      putStore: (store) => take('pd puts store', () => pd.putStore(store)),
    }),
  }
}

async function firstStart(at?: CrashPoint) {
  const disk = newDisk()
  const engine = createMemoryEngine()
  const pd = await openPd(disk)
  const wrapped = crashing(engine, pd, at)
  const outcome = await openStore(wrapped.engine, wrapped.pd).catch((error: unknown) => error)
  await pd.close()
  return { disk, engine, outcome, taken: wrapped.taken }
}

const hex = (key: Uint8Array) => Buffer.from(key).toString('hex')

describe('the first start of a store', () => {
  it("performs TiKV's durable steps in order", async () => {
    const { outcome, taken } = await firstStart()
    expect(outcome).toMatchObject({ identity: { storeId: 1 }, regions: [{ id: 2, startKey: emptyBytes }] })
    expect(taken).toEqual([
      'pd allocates 1',
      `put default ${hex(storeIdentKey)}`,
      'pd allocates 2',
      `put default ${hex(prepareBootstrapKey)}, put raft ${hex(regionStateKey(2))}, put raft ${hex(applyStateKey(2))}`,
      'pd bootstraps',
      `delete default ${hex(prepareBootstrapKey)}`,
      'pd puts store',
    ])
  })

  for (let step = 1; step <= 7; step++) {
    for (const effect of ['lost', 'unacknowledged'] as const) {
      it(`is finished by the next start after a crash at step ${step} (${effect})`, async () => {
        const { disk, engine, outcome } = await firstStart({ step, outcome: effect })
        expect(outcome).toBeInstanceOf(Crash)
        const pd = await openPd(disk)
        const { identity, regions } = await openStore(engine, pd)
        expect(identity.clusterId).toBe(pd.id)
        expect(regions).toHaveLength(1)
        const [region] = regions
        expect(region).toMatchObject({ startKey: emptyBytes, endKey: emptyBytes, epoch: { confVer: 1, version: 1 } })
        expect(region!.peers).toMatchObject([{ storeId: identity.storeId, role: 'voter' }])
        // The store and PD agree, the prepare key is gone, and exactly one store is registered.
        expect((await pd.regionByKey(emptyBytes))?.region).toMatchObject({ id: region!.id })
        expect((await pd.stores({ includeTombstones: true })).map(({ id }) => id)).toEqual([identity.storeId])
        expect(await engine.get('default', prepareBootstrapKey)).toBeUndefined()
        // A third start changes nothing.
        const again = await openStore(engine, pd)
        expect(again).toEqual({ identity, regions })
        await pd.close()
      })
    }
  }

  it('discards its region when another store bootstraps first', async () => {
    const disk = newDisk()
    const pd = await openPd(disk)
    const [ours, theirs] = [createMemoryEngine(), createMemoryEngine()]
    // The other one bootstraps between our preparation and our bootstrap.
    const late: PlacementDriver = new Proxy(pd, {
      get(inner, name) {
        if (name === 'bootstrap') {
          return async (...args: Parameters<PlacementDriver['bootstrap']>): Promise<BootstrapOutcome> => {
            await openStore(theirs, pd, { ...description, address: '127.0.0.1:20161' })
            return pd.bootstrap(...args)
          }
        }
        const value = Reflect.get(inner, name) as unknown
        return typeof value === 'function' ? value.bind(inner) : value
      },
    })
    expect(await openStore(ours, late)).toMatchObject({ identity: { storeId: 1 }, regions: [] })
    expect(await loadRegions(theirs)).toHaveLength(1)
    expect(await ours.get('default', prepareBootstrapKey)).toBeUndefined()
    await pd.close()
  })
})

describe('a store that does not belong to the cluster', () => {
  it('is rejected with both cluster ids if its data belongs to another cluster', async () => {
    const { engine, outcome } = await firstStart()
    const other = await openPd(newDisk(), 2)
    const rejection = await openStore(engine, other).catch((error: unknown) => error)
    expect(rejection).toHaveProperty('code', 'RAFTSTORE_CLUSTER_ID_MISMATCH')
    const { clusterId } = (outcome as { identity: { clusterId: bigint } }).identity
    expect(rejection).toMatchObject({ message: expect.stringMatching(`local ${clusterId}.*remote ${other.id}`) })
    // Nothing was written on either side.
    expect(await other.isBootstrapped()).toBe(false)
    expect(await loadRegions(engine)).toHaveLength(1)
    await other.close()
  })

  it('is rejected with instructions if its directory was deleted, and is not registered', async () => {
    const { disk } = await firstStart()
    const pd = await openPd(disk)
    const rejection = await openStore(createMemoryEngine(), pd).catch((error: unknown) => error)
    expect(rejection).toHaveProperty('code', 'PD_DUPLICATE_STORE_ADDRESS')
    expect(String(rejection)).toContain('remove it first')
    expect((await pd.stores({ includeTombstones: true })).map(({ id }) => id)).toEqual([1])
    await pd.close()
  })

  it('is rejected if it has data but no ident', async () => {
    for (const cf of ['default', 'lock', 'write', 'raft'] as const) {
      const engine = createMemoryEngine()
      await engine.write([{ type: 'put', cf, key: dataKey(Uint8Array.of(1)), value: emptyBytes }], { sync: true })
      const pd = await openPd(newDisk())
      await expect(openStore(engine, pd)).rejects.toHaveProperty('code', 'RAFTSTORE_STORE_NOT_EMPTY')
      expect(await engine.get('default', storeIdentKey)).toBeUndefined()
      await pd.close()
    }
  })

  it("is rejected with the record's key if a record is corrupt", async () => {
    for (const key of [storeIdentKey, regionStateKey(2)]) {
      const { disk, engine } = await firstStart()
      const cf = key === storeIdentKey ? 'default' : 'raft'
      await engine.write([{ type: 'put', cf, key, value: Uint8Array.of(0xff) }], { sync: true })
      const pd = await openPd(disk)
      const rejection = await openStore(engine, pd).catch((error: unknown) => error)
      expect(rejection).toHaveProperty('code', 'RAFTSTORE_STATE_RECORD')
      expect(String(rejection).toLowerCase()).toContain(hex(key))
      expect(String(rejection)).toContain('restore the data directory from a backup')
      await pd.close()
    }
  })
})

it('a region that was merging at a stop still belongs to the store', async () => {
  const { engine, outcome } = await firstStart()
  const [region] = (outcome as { regions: Region[] }).regions
  const merge = { target: region!, minIndex: 6, commit: 7 }
  const value = encodeRegionState(region!, 'merging', merge)
  await engine.write([{ type: 'put', cf: 'raft', key: regionStateKey(region!.id), value }], { sync: true })
  expect(await loadRegions(engine)).toEqual([region])
})
