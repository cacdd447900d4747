import { type ApiVersionName, emptyBytes, type KvEngine } from '@stratakv/core'
import { createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { DiskSpaceGuard, dataKey, prepareRegions, RaftKv } from '@stratakv/raftstore'
import { describe, expect, it } from 'vitest'
import { decodeStoreApiVersion, encodeStoreIdent } from '../src/state-records.ts'
import { checkApiVersionSwitch } from '../src/store-api-version.ts'
import { openSingleStore, wholeRegion } from './store-fixture.ts'

const versions: readonly ApiVersionName[] = ['V1', 'V1ttl', 'V2']
const bytes = (text: string) => new TextEncoder().encode(text)

async function engineWith(...keys: readonly string[]): Promise<KvEngine> {
  const engine = createMemoryEngine()
  for (const key of keys) {
    await engine.write([{ type: 'put', cf: 'write', key: dataKey(bytes(key)), value: emptyBytes }], { sync: false })
  }
  return engine
}

/** The switches between two different versions that a store with these keys may make. */
async function allowedSwitches(...keys: readonly string[]): Promise<string[]> {
  const engine = await engineWith(...keys)
  const allowed: string[] = []
  for (const from of versions) {
    for (const to of versions) {
      const isAllowed = await checkApiVersionSwitch(engine, from, to).then(
        () => true,
        (error) => {
          expect(error).toHaveProperty('code', 'RAFTSTORE_API_VERSION_SWITCH')
          return false
        },
      )
      if (isAllowed && from !== to) allowed.push(`${from} to ${to}`)
    }
  }
  return allowed
}

describe('switching the API version', () => {
  it('is allowed while there is no data', async () => {
    expect(await allowedSwitches()).toHaveLength(versions.length * (versions.length - 1))
  })

  it("is rejected for any key, even one that starts like TiDB's", async () => {
    for (const key of ['a', 'm', 'member/1', 'r', 'todo/1', 'x', '\xff']) expect(await allowedSwitches(key)).toEqual([])
    const engine = await engineWith('r\0\0\0k')
    await expect(checkApiVersionSwitch(engine, 'V2', 'V1')).rejects.toThrow(
      /^unable to switch `storage.api_version` from V2 to V1 because found data key "720000006B".*api-v2-migration.md$/,
    )
    await expect(checkApiVersionSwitch(engine, 'V1', 'V1ttl')).rejects.toThrow("can't enable ttl on a non-ttl instance")
    await expect(checkApiVersionSwitch(engine, 'V1ttl', 'V1')).rejects.toThrow("can't disable ttl on a ttl instance")
  })

  it('is rejected for an acknowledged write that the engine lost in a crash', async () => {
    const [engine, logEngine] = [createMemoryEngine(), createMemoryRaftLog()]
    await prepareRegions(engine, [wholeRegion([{ id: 3, storeId: 1, role: 'voter' }])])
    const store = await openSingleStore(engine, logEngine)
    await store.waitForSoleVoterLeaders()
    await store.awaitApplied()
    // From now on engine writes are dropped, as if the machine had crashed before it was synced.
    engine.write = () => new Promise(() => {})
    const kv = new RaftKv({ store, diskSpace: new DiskSpaceGuard({ reserveBytes: 0 }) }, { raftEntryMaxBytes: 1024 })
    await kv.write({ regionId: 1 }, [{ type: 'put', cf: 'default', key: bytes('raw'), value: emptyBytes }])
    const keyInHex = '"726177"'
    // Only the Raft log has the key.
    await checkApiVersionSwitch(engine, 'V1', 'V2')
    await expect(checkApiVersionSwitch(engine, 'V1', 'V2', logEngine)).rejects.toThrow(keyInHex)
    // This engine lacks the region itself, as if it had lost the split that created it.
    await expect(checkApiVersionSwitch(createMemoryEngine(), 'V1', 'V2', logEngine)).rejects.toThrow(keyInHex)
  })

  it('is recorded in the store ident', () => {
    const identity = { clusterId: 7n, storeId: 1 }
    for (const version of versions) {
      expect(decodeStoreApiVersion(emptyBytes, encodeStoreIdent(identity, version))).toBe(version)
    }
    // api_version = 3: API V3 of newer stores.
    const unknown = Uint8Array.of(0x08, 0x07, 0x10, 0x01, 0x18, 0x03)
    expect(() => decodeStoreApiVersion(emptyBytes, unknown)).toThrow(
      expect.objectContaining({ code: 'RAFTSTORE_STATE_RECORD' }),
    )
  })
})
