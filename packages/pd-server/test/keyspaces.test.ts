import { noTelemetry, type RpcStatusError, type RpcStream, type StreamHandler } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { MemoryDisk } from '@stratakv/memory'
import { pdServices } from '@stratakv/pd-server/service'
import { keyspaceMethods } from '@stratakv/proto'
import type { WatchKeyspacesResponse } from '@stratakv/proto/keyspacepb'
import { describe, expect, it } from 'vitest'
import { keyspaceLabelRule } from '../src/keyspace-boundaries.ts'
import { bootstrap, region, report, sampleDriver, wholeRange } from './sample-driver.ts'

const boundaries = ['7200000000000000FB', '7200000100000000FB', '7800000000000000FB', '7800000100000000FB']

describe('keyspace boundaries', () => {
  it('match those of PD', () => {
    const ends = (id: number) => keyspaceLabelRule(id).ranges.flatMap(({ startKey, endKey }) => [startKey, endKey])
    expect(ends(0).map(toHex)).toEqual(boundaries)
    // The last keyspace ends where the next key mode begins.
    expect(ends(0xff_ffff).map(toHex)).toEqual([
      '72FFFFFF00000000FB',
      '7300000000000000FB',
      '78FFFFFF00000000FB',
      '7900000000000000FB',
    ])
  })

  it('are added for DEFAULT only when an API V2 client connects', async () => {
    const { pd, clock } = await sampleDriver()
    await bootstrap(pd)
    const splits: string[][] = []
    const stream = pd.openRegionHeartbeats(1, ({ step }) => {
      if (step.type === 'split') splits.push(step.keys.map(toHex))
    })
    const whole = region(2, wholeRange)
    for (let minute = 0; minute < 10; minute++) {
      await stream.report(report(whole))
      await clock.advance(60_000)
    }
    expect(splits).toEqual([])
    expect(await pd.keyspaces.open('DEFAULT')).toMatchObject({ id: 0, state: 'enabled' })
    await clock.advance(10_000)
    expect(splits[0]).toEqual(boundaries)
    await pd.close()
  })
})

describe('keyspaces', () => {
  it('get distinct ids when created concurrently, and a name is granted only once', async () => {
    const { pd } = await sampleDriver()
    const names = ['a', 'b', 'a', 'c']
    const results = await Promise.allSettled(names.map((name) => pd.keyspaces.create({ name })))
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'rejected', 'fulfilled'])
    expect(pd.keyspaces.all().map(({ id, name }) => [id, name])).toEqual([
      [0, 'DEFAULT'],
      [1, 'a'],
      [2, 'b'],
      [3, 'c'],
    ])
    await pd.close()
  })

  it('survive a power failure once acknowledged, always with their boundaries', async () => {
    const { pd, disk } = await sampleDriver()
    const acknowledged: number[] = []
    const cuts: { readonly disk: MemoryDisk; readonly acknowledged: readonly number[] }[] = []
    const stop = disk.onSync(() => cuts.push({ disk: disk.cloneAfterPowerFailure(), acknowledged: [...acknowledged] }))
    for (const name of ['a', 'b', 'c']) acknowledged.push((await pd.keyspaces.create({ name })).id)
    stop()
    await pd.close()
    expect(cuts.length).toBeGreaterThanOrEqual(6)
    for (const cut of cuts) {
      const after = await sampleDriver({ disk: cut.disk })
      const kept = after.pd.keyspaces.all().map(({ id }) => id)
      expect(kept).toEqual(expect.arrayContaining([...cut.acknowledged]))
      // The first keyspace also adds the boundaries of DEFAULT.
      const drawn = kept.length > 1 ? kept : []
      expect(after.pd.regionLabels.all().map(({ id }) => id)).toEqual(drawn.map((id) => `keyspaces/${id}`))
      expect(kept).not.toContain((await after.pd.keyspaces.create({ name: 'next' })).id)
      await after.pd.close()
    }
  })
})

describe('WatchKeyspaces', () => {
  it('sends all keyspaces, then changes, and keeps the last state for a slow reader', async () => {
    const { pd, clock } = await sampleDriver()
    await bootstrap(pd)
    await pd.keyspaces.create({ name: 'a' })
    const binding = pdServices(pd, { clock, telemetry: noTelemetry() }).find(
      ({ method }) => method.path === keyspaceMethods.watchKeyspaces.path,
    )!
    const sent: string[][] = []
    let isReading = true
    let drain = () => {}
    let send = (_: unknown) => {}
    const caller = new AbortController()
    const stream: Partial<RpcStream<unknown, WatchKeyspacesResponse>> = {
      signal: caller.signal,
      metadata: () => undefined,
      onMessage: (receive) => {
        send = receive
      },
      onDrain: (notify) => {
        drain = notify
      },
      write: ({ keyspaces }) => {
        sent.push(keyspaces.map(({ name, state }) => `${name} ${state}`))
        return isReading
      },
      fail: (error: RpcStatusError) => {
        throw error
      },
    }
    ;(binding.handle as StreamHandler<unknown, unknown>)(stream as RpcStream<unknown, unknown>)
    send({ header: { clusterId: pd.id } })
    expect(sent).toEqual([['DEFAULT 0', 'a 0']])
    isReading = false
    await pd.keyspaces.create({ name: 'b' })
    await pd.keyspaces.setState(1, 'disabled')
    await pd.keyspaces.setState(1, 'archived')
    expect(sent.slice(1)).toEqual([['b 0']])
    isReading = true
    drain()
    expect(sent.slice(2)).toEqual([['a 2']])
    caller.abort()
    await pd.keyspaces.create({ name: 'c' })
    expect(sent).toHaveLength(3)
    await pd.close()
  })
})
