import { DrainWatcher, getStoreDrain, StoreDrainClient } from '@stratakv/client/internal/pd-http'
import type { PdStore } from '@stratakv/client/pd-http'
import { silentLogger } from '@stratakv/core'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { region, type SampleDriver, sampleDriver, storeMeta, wholeRange } from '../../pd-server/test/sample-driver.ts'
import { inProcessPd } from './support/in-process-pd.ts'

const startedAt = 1_700_000_000

let sample: SampleDriver
let isDown: boolean
const pd = () => inProcessPd(sample.pd, () => isDown)
const store = () => pd().get<PdStore>('/store/1')
const isDrained = async () =>
  getStoreDrain(await store()) !== undefined || (await new StoreDrainClient(pd()).isEvicted(1))

/** Drains store 1, as the command line does. */
const beginDrain = async ({ timeoutSeconds = 1800, at = startedAt } = {}) =>
  new StoreDrainClient(pd()).begin(await store(), timeoutSeconds, at)

/** Starts a DrainWatcher, as a store does after opening its port. */
async function start(startTimestamp: number): Promise<DrainWatcher> {
  await sample.pd.putStore(storeMeta(1, { startTimestamp, labels: [{ key: 'zone', value: 'a' }] }))
  return new DrainWatcher({ clock: sample.clock, pd: pd(), logger: silentLogger() }, { storeId: 1, startTimestamp })
}

beforeEach(async () => {
  isDown = false
  sample = await sampleDriver()
  await sample.pd.bootstrap(storeMeta(1, { startTimestamp: startedAt }), region(2, wholeRange))
})
afterEach(async () => {
  await sample.pd.close()
  sample.clock.assertIdle()
})

describe('a drain', () => {
  it('lasts while the store runs, survives a PD restart, and ends when the store restarts', async () => {
    const first = await start(startedAt)
    await beginDrain()
    await sample.clock.advance(60_000)
    await sample.reopen()
    expect(await isDrained()).toBe(true)
    first.close()
    const second = await start(startedAt + 60)
    await sample.clock.advance(0)
    expect(await isDrained()).toBe(false)
    expect((await store()).store.labels).toEqual([{ key: 'zone', value: 'a' }])
    second.close()
  })

  it('times out if the store is not restarted', async () => {
    const watch = await start(startedAt)
    await beginDrain({ timeoutSeconds: 600 })
    await sample.clock.advance(590_000)
    expect(await isDrained()).toBe(true)
    await sample.clock.advance(30_000)
    expect(await isDrained()).toBe(false)
    watch.close()
  })

  it('restarts its timeout when requested again', async () => {
    const watch = await start(startedAt)
    await beginDrain({ timeoutSeconds: 600 })
    await sample.clock.advance(500_000)
    await beginDrain({ timeoutSeconds: 600, at: startedAt + 500 })
    await sample.clock.advance(500_000)
    expect(await isDrained()).toBe(true)
    watch.close()
  })

  it('ends even if PD is unreachable when the store starts', async () => {
    await beginDrain()
    isDown = true
    const watch = await start(startedAt + 60)
    await sample.clock.advance(20_000)
    isDown = false
    await sample.clock.advance(1_000)
    expect(await isDrained()).toBe(false)
    watch.close()
  })

  it('does not remove a manual eviction', async () => {
    await pd().change('POST', '/schedulers', { name: 'evict-leader-scheduler', store_id: 1 })
    const watch = await start(startedAt + 60)
    await sample.clock.advance(60_000)
    expect(await new StoreDrainClient(pd()).isEvicted(1)).toBe(true)
    watch.close()
  })
})
