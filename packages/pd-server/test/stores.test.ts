import { describe, expect, it } from 'vitest'
import { compareVersions, isCompatibleVersion, parseVersion } from '../src/cluster-version.ts'
import { defaultStoreSettings, disconnectedAfterMs, mergeLabels, StoresInfo, storeStateName } from '../src/stores.ts'
import { stats, storeMeta } from './sample-driver.ts'

const downAfterMs = 30 * 60_000
const version = (text: string) => parseVersion(text)!

describe('store registry', () => {
  function storesInfo(): StoresInfo {
    const stores = new StoresInfo()
    stores.put(storeMeta(1))
    stores.put(storeMeta(2, { state: 'offline' }))
    stores.put(storeMeta(3, { state: 'tombstone' }))
    return stores
  }

  it('rejects invalid stores', () => {
    expect(() => storesInfo().validatePut(storeMeta(0), undefined, 0)).toThrow(
      expect.objectContaining({ code: 'PD_INVALID_STORE' }),
    )
    expect(() => storesInfo().validatePut(storeMeta(9, { version: 'six' }), undefined, 0)).toThrow(
      expect.objectContaining({ code: 'PD_INVALID_STORE' }),
    )
    expect(() => storesInfo().validatePut(storeMeta(3), undefined, 0)).toThrow(
      expect.objectContaining({ code: 'PD_STORE_TOMBSTONE' }),
    )
  })

  it('rejects the address of another store, unless that store is a tombstone', () => {
    for (const address of ['store1:20160', 'store2:20160']) {
      expect(() => storesInfo().validatePut(storeMeta(9, { address }), undefined, 0)).toThrow(
        expect.objectContaining({ code: 'PD_DUPLICATE_STORE_ADDRESS' }),
      )
    }
    expect(storesInfo().validatePut(storeMeta(9, { address: 'store3:20160' }), undefined, 0).id).toBe(9)
    expect(storesInfo().validatePut(storeMeta(1, { address: 'store1:20160' }), undefined, 0).id).toBe(1)
  })

  it('lets registered stores swap addresses, but only takes the address of one that is disconnected', () => {
    const stores = storesInfo()
    const moved = storeMeta(2, { address: 'store1:20160' })
    stores.recordHeartbeat(stats(1), 1000, 1000)
    expect(() => stores.validatePut(moved, undefined, 2000)).toThrow(
      expect.objectContaining({ code: 'PD_DUPLICATE_STORE_ADDRESS' }),
    )
    const later = 2000 + disconnectedAfterMs
    const duplicate = storeMeta(9, { address: 'store1:20160' })
    expect(() => stores.validatePut(duplicate, undefined, later)).toThrow(
      expect.objectContaining({ code: 'PD_DUPLICATE_STORE_ADDRESS' }),
    )
    stores.put(stores.validatePut(moved, undefined, later))
    stores.recordHeartbeat(stats(2), later, later)
    for (const address of ['store1:20160', 'store2:20160'])
      expect(stores.validatePut(storeMeta(1, { address }), undefined, later).address).toBe(address)
  })

  it('accepts several stores that have port 0, because they do not listen yet', () => {
    const stores = storesInfo()
    stores.put(stores.validatePut(storeMeta(8, { address: '127.0.0.1:0' }), undefined, 0))
    expect(stores.validatePut(storeMeta(9, { address: '127.0.0.1:0' }), undefined, 0).id).toBe(9)
  })

  it('keeps the state of a store that registers again', () => {
    expect(storesInfo().validatePut(storeMeta(2, { state: 'up' }), undefined, 0).state).toBe('offline')
  })

  it('lets a store join at the cluster version or above, and below it within the minor version', () => {
    const cluster = version('6.1.2')
    for (const joining of ['6.1.2', '6.1.0', '6.1.3-alpha', '6.2.0', '7.0.0']) {
      expect(storesInfo().validatePut(storeMeta(9, { version: joining }), cluster, 0).version).toBe(joining)
    }
    for (const joining of ['6.0.9', '5.4.0', '']) {
      expect(() => storesInfo().validatePut(storeMeta(9, { version: joining }), cluster, 0)).toThrow(
        expect.objectContaining({ code: 'PD_INVALID_STORE' }),
      )
    }
  })

  it('takes the lowest version among live stores', () => {
    const stores = storesInfo()
    stores.put(storeMeta(2, { version: '6.0.0' }))
    stores.put(storeMeta(3, { version: '4.0.0', state: 'tombstone' }))
    const lowest = (changed: string) => stores.lowestVersion(storeMeta(1, { version: changed }))!
    expect(lowest('6.5.0')).toBe('6.0.0')
    expect(lowest('5.0.0')).toBe('5.0.0')
    expect(lowest('')).toBe('1.0.0')
  })

  it('counts missed heartbeats only from the start of PD', () => {
    const record = (lastHeartbeatServingMs: number | undefined, state: 'up' | 'offline' | 'tombstone' = 'up') => ({
      meta: storeMeta(1, { state }),
      ...defaultStoreSettings,
      stats: undefined,
      lastHeartbeatMs: 0,
      ...(lastHeartbeatServingMs !== undefined && { lastHeartbeatServingMs }),
    })
    expect(storeStateName(record(undefined), disconnectedAfterMs, downAfterMs)).toBe('Up')
    expect(storeStateName(record(undefined), disconnectedAfterMs + 1, downAfterMs)).toBe('Disconnected')
    expect(storeStateName(record(undefined), downAfterMs + 1, downAfterMs)).toBe('Down')
    expect(storeStateName(record(downAfterMs), downAfterMs + 1, downAfterMs)).toBe('Up')
    expect(storeStateName(record(undefined, 'offline'), downAfterMs + 1, downAfterMs)).toBe('Offline')
    expect(storeStateName(record(undefined, 'tombstone'), 0, downAfterMs)).toBe('Tombstone')
  })
})

describe('labels', () => {
  it('are merged case-insensitively, and deleted by an empty value', () => {
    const known = [
      { key: 'zone', value: 'z1' },
      { key: 'host', value: 'h1' },
    ]
    expect(mergeLabels(known, [{ key: 'Zone', value: 'z2' }])).toEqual([
      { key: 'Zone', value: 'z2' },
      { key: 'host', value: 'h1' },
    ])
    expect(mergeLabels(known, [{ key: 'HOST', value: '' }])).toEqual([{ key: 'zone', value: 'z1' }])
    expect(mergeLabels(known, [])).toEqual(known)
    expect(mergeLabels([], [{ key: 'disk', value: '' }])).toEqual([])
  })
})

describe('semantic versions', () => {
  it('are ordered as semver.org specifies', () => {
    const ordered = [
      '1.0.0-alpha',
      '1.0.0-alpha.1',
      '1.0.0-alpha.beta',
      '1.0.0-beta',
      '1.0.0-beta.2',
      '1.0.0-beta.11',
      '1.0.0-rc.1',
      '1.0.0',
      '1.0.1',
      '1.10.0',
      '2.0.0',
    ]
    for (const [index, left] of ordered.entries()) {
      for (const [other, right] of ordered.entries()) {
        expect(Math.sign(compareVersions(version(left), version(right))), `${left} ${right}`).toBe(
          Math.sign(index - other),
        )
      }
    }
  })

  it('are parsed as stores report them', () => {
    expect(version('v6.1.0')).toBe('6.1.0')
    expect(version('6.1.0-alpha+abc')).toBe('6.1.0-alpha')
    expect(version('')).toBe('1.0.0')
    for (const text of ['6', '6.1', 'a.b.c', '6.1.0.0', ' 6.1.0']) expect(parseVersion(text)).toBe(undefined)
    expect(isCompatibleVersion(version('6.1.0'), version('6.1.0-alpha'))).toBe(true)
    expect(isCompatibleVersion(version('6.1.0'), version('6.0.0'))).toBe(false)
  })
})
