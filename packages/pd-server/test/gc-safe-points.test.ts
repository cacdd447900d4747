import { describe, expect, it } from 'vitest'
import { neverExpires, savedSafePointKey } from '../src/gc-safe-points.ts'
import { bootstrap, key, sampleDriver } from './sample-driver.ts'

async function sample() {
  const fixture = await sampleDriver()
  await bootstrap(fixture.pd)
  return fixture
}

it('accepts service safe points after a barrier in the future', async () => {
  const { pd } = await sample()
  const now = await pd.timestamps(1)
  await pd.gc.setBarrier('wrong-clock', now + (60_000n << 18n), 60n)
  await pd.gc.updateServiceSafePoint('backup', now, 60n)
  expect(pd.gc.serviceSafePoints()).toContainEqual(expect.objectContaining({ serviceId: 'backup', safePoint: now }))
  await pd.close()
})

it('rejects safe points in the future, which could never be lowered again', async () => {
  const { pd } = await sample()
  const now = await pd.timestamps(1)
  const future = now + (60_000n << 18n)
  await expect(pd.gc.updateGcSafePoint(future)).rejects.toHaveProperty('code', 'PD_INVALID_SAFE_POINT')
  await expect(pd.gc.advanceTxnSafePoint(future)).rejects.toHaveProperty('code', 'PD_INVALID_SAFE_POINT')
  await expect(pd.gc.advanceGcSafePoint(future)).rejects.toHaveProperty('code', 'PD_INVALID_SAFE_POINT')
  await expect(pd.gc.updateServiceSafePoint('gc_worker', future, neverExpires)).rejects.toHaveProperty(
    'code',
    'PD_INVALID_SAFE_POINT',
  )
  expect(pd.gc.isExternal).toBe(false)
  expect(await pd.gc.updateGcSafePoint(now)).toBe(now)
  await pd.close()
})

describe('service safe points', () => {
  it('start with the gc_worker safe point, at zero and without expiry', async () => {
    const { pd } = await sample()
    expect(await pd.gc.updateServiceSafePoint('backup', 10n, 100n)).toEqual({
      lowest: { serviceId: 'gc_worker', safePoint: 0n, expiresAt: neverExpires },
      ttlSeconds: neverExpires,
    })
    expect(pd.gc.serviceSafePoints().map(({ serviceId }) => serviceId)).toEqual(['backup', 'gc_worker'])
    await pd.close()
  })

  it('return the minimum, and ignore an update below it', async () => {
    const { pd } = await sample()
    await pd.gc.updateServiceSafePoint('gc_worker', 10n, neverExpires)
    const lowest = async (service: string, safePoint: bigint) =>
      (await pd.gc.updateServiceSafePoint(service, safePoint, 100n)).lowest
    expect((await lowest('a', 5n)).safePoint).toBe(10n)
    expect(pd.gc.serviceSafePoints().length).toBe(1)
    expect((await lowest('a', 20n)).serviceId).toBe('gc_worker')
    await pd.gc.updateServiceSafePoint('gc_worker', 30n, neverExpires)
    expect((await lowest('b', 25n)).serviceId).toBe('a')
    expect((await lowest('a', 40n)).serviceId).toBe('b')
    await pd.close()
  })

  it('expire after their TTL, even if it elapsed while PD was down', async () => {
    const fixture = await sample()
    const { clock } = fixture
    await fixture.pd.gc.updateServiceSafePoint('gc_worker', 10n, neverExpires)
    const { lowest } = await fixture.pd.gc.updateServiceSafePoint('a', 10n, 60n)
    expect(lowest.serviceId).toBe('a')
    await fixture.pd.gc.updateServiceSafePoint('gc_worker', 20n, neverExpires)
    await clock.advance(59_000)
    expect((await fixture.pd.gc.updateServiceSafePoint('b', 30n, 1n)).ttlSeconds <= 1n).toBe(true)
    await fixture.reopen()
    expect(fixture.pd.gc.serviceSafePoints().map(({ serviceId }) => serviceId)).toEqual(['a', 'b', 'gc_worker'])
    await clock.advance(3_000)
    await fixture.reopen()
    expect(fixture.pd.gc.serviceSafePoints().map(({ serviceId }) => serviceId)).toEqual(['gc_worker'])
    expect((await fixture.pd.gc.updateServiceSafePoint('c', 20n, 1n)).lowest.safePoint).toBe(20n)
    await fixture.pd.close()
  })

  it.each(['updateServiceSafePoint', 'setBarrier'] as const)(
    'are extended by %s at the same timestamp',
    async (renew) => {
      const fixture = await sample()
      const advance = async () => (await fixture.pd.gc.advanceTxnSafePoint(80n)).newTxnSafePoint
      await fixture.pd.gc[renew]('backup', 50n, 10n)
      await fixture.clock.advance(8000)
      await fixture.pd.gc[renew]('backup', 50n, 10n)
      await fixture.clock.advance(5000)
      expect(await advance()).toBe(50n)
      await fixture.reopen()
      expect(await advance()).toBe(50n)
      await fixture.clock.advance(10_000)
      expect(await advance()).toBe(80n)
      await fixture.pd.close()
    },
  )

  it('are removed by a TTL of zero', async () => {
    const { pd } = await sample()
    await pd.gc.updateServiceSafePoint('a', 10n, 100n)
    await pd.gc.updateServiceSafePoint('a', 10n, 0n)
    expect(pd.gc.serviceSafePoints().map(({ serviceId }) => serviceId)).toEqual(['gc_worker'])
    await expect(pd.gc.updateServiceSafePoint('gc_worker', 10n, -1n)).rejects.toHaveProperty(
      'code',
      'PD_INVALID_SERVICE',
    )
    await expect(pd.gc.updateServiceSafePoint('gc_worker', 10n, 60n)).rejects.toHaveProperty(
      'code',
      'PD_INVALID_SERVICE',
    )
    await expect(pd.gc.updateServiceSafePoint('', 10n, 60n)).rejects.toHaveProperty('code', 'PD_INVALID_SERVICE')
    await pd.close()
  })

  it('do not overflow with a very large TTL', async () => {
    const { pd } = await sample()
    await pd.gc.updateServiceSafePoint('a', 10n, neverExpires - 5n)
    expect(pd.gc.serviceSafePoints()[0]?.expiresAt).toBe(neverExpires)
    await pd.close()
  })
})

describe('GC states', () => {
  it('advance as far as barriers allow, and name the blocking barrier', async () => {
    const { pd } = await sample()
    expect(await pd.gc.setBarrier('backup', 50n, 100n)).toEqual({ id: 'backup', timestamp: 50n, ttlSeconds: 100n })
    const advance = await pd.gc.advanceTxnSafePoint(80n)
    expect([advance.oldTxnSafePoint, advance.newTxnSafePoint]).toEqual([0n, 50n])
    expect(advance.blocker).toContain('"backup"')
    expect((await pd.gc.deleteBarrier('backup'))?.timestamp).toBe(50n)
    expect(await pd.gc.deleteBarrier('backup')).toBe(undefined)
    expect(await pd.gc.advanceTxnSafePoint(80n)).toEqual({ oldTxnSafePoint: 50n, newTxnSafePoint: 80n, blocker: '' })
    await pd.close()
  })

  it('never decrease, and never pass the transaction safe point', async () => {
    const { pd } = await sample()
    await pd.gc.advanceTxnSafePoint(80n)
    await expect(pd.gc.advanceTxnSafePoint(79n)).rejects.toHaveProperty('code', 'PD_INVALID_SAFE_POINT')
    await expect(pd.gc.advanceGcSafePoint(81n)).rejects.toHaveProperty('code', 'PD_INVALID_SAFE_POINT')
    expect(await pd.gc.advanceGcSafePoint(70n)).toEqual({ oldGcSafePoint: 0n, newGcSafePoint: 70n })
    await expect(pd.gc.advanceGcSafePoint(69n)).rejects.toHaveProperty('code', 'PD_INVALID_SAFE_POINT')
    await expect(pd.gc.setBarrier('late', 79n, 10n)).rejects.toHaveProperty('code', 'PD_INVALID_SAFE_POINT')
    await expect(pd.gc.setBarrier('gc_worker', 90n, 10n)).rejects.toHaveProperty('code', 'PD_INVALID_SERVICE')
    await pd.close()
  })

  it('share their state with the older API in both directions', async () => {
    const fixture = await sample()
    const { gc } = fixture.pd
    await gc.updateServiceSafePoint('gc_worker', 5n, neverExpires)
    await gc.updateServiceSafePoint('log-backup', 40n, 100n)
    expect(gc.state().barriers.map(({ id, timestamp }) => [id, timestamp])).toEqual([['log-backup', 40n]])
    expect((await gc.advanceTxnSafePoint(99n)).newTxnSafePoint).toBe(40n)
    expect(new TextDecoder().decode(fixture.pd.etcd.get(savedSafePointKey))).toBe('40')
    await fixture.pd.etcd.put(savedSafePointKey, key('77'))
    expect(gc.state().txnSafePoint).toBe(77n)
    await gc.updateGcSafePoint(60n)
    expect(gc.state().gcSafePoint).toBe(60n)
    await fixture.reopen()
    expect(fixture.pd.gc.state()).toMatchObject({ txnSafePoint: 77n, gcSafePoint: 60n })
    // A barrier below the safe point neither moves it backward nor lets it advance.
    expect((await fixture.pd.gc.advanceTxnSafePoint(99n)).newTxnSafePoint).toBe(77n)
    await fixture.pd.close()
  })
})
