import { InvalidPdConfigError, type PdConfig } from '@stratakv/pd-scheduler'
import { describe, expect, it } from 'vitest'
import { MetadataStore } from '../src/metadata-store.ts'
import { encodeText, metadataKeys } from '../src/persisted-values.ts'
import { bootstrap, directory, region, report, sampleDriver, stats, storeMeta } from './sample-driver.ts'

const leaders = 'balance-leader-scheduler'

/** Three stores of which the first leads all regions. */
async function uneven(placement: Partial<PdConfig> = {}) {
  const sample = await sampleDriver({ placement })
  const { pd, clock } = sample
  await bootstrap(pd)
  for (const id of [2, 3]) await pd.putStore(storeMeta(id))
  for (const id of [1, 2, 3]) await pd.storeHeartbeat(stats(id))
  const heartbeats = pd.openRegionHeartbeats(1, () => {})
  const bounds = ['', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', '']
  for (let index = 0; index < 9; index++) {
    const of = region(10 + index, [bounds[index]!, bounds[index + 1]!], { version: 3, stores: [1, 2, 3] })
    await heartbeats.report(report(of))
  }
  return { sample, pd, clock }
}

describe('scheduler set', () => {
  it("reports a scheduler's last result and what blocks it", async () => {
    const { pd, clock } = await uneven({ leaderScheduleLimit: 4 })
    await clock.advance(1000)
    expect(pd.coordinator.schedulers.status(leaders)).toMatchObject({
      summary: 'leader-schedule-limit 4 is reached; 2 operators pending',
      pendingOperatorCount: 2,
    })
    await pd.settings.change({ leaderScheduleLimit: 0 })
    await clock.advance(1000)
    expect(pd.coordinator.schedulers.status(leaders).summary).toBe('leader-schedule-limit is 0')
    await pd.close()
  })

  it('pauses and resumes a scheduler', async () => {
    const { pd, clock } = await uneven()
    const { schedulers, operators } = pd.coordinator
    schedulers.pause(leaders, 60_000)
    await clock.advance(5000)
    expect([operators.countOf('leader'), schedulers.status(leaders).summary]).toEqual([0, 'it is paused'])
    schedulers.pause(leaders, 0)
    await clock.advance(1000)
    expect(operators.countOf('leader')).toBe(6)
    await pd.close()
  })

  it('keeps removed schedulers and changed options across restarts', async () => {
    const { sample } = await uneven()
    await sample.pd.coordinator.schedulers.remove(leaders)
    await sample.pd.settings.change({ leaderScheduleLimit: 9 })
    await sample.reopen()
    const { pd } = sample
    expect(pd.placement.leaderScheduleLimit).toBe(9)
    expect(() => pd.coordinator.schedulers.status(leaders)).toThrow(
      expect.objectContaining({ code: 'PD_SCHEDULER_NOT_FOUND' }),
    )
    await pd.coordinator.schedulers.add(leaders, {})
    await sample.reopen()
    expect(sample.pd.coordinator.schedulers.list().map(({ name }) => name)).toContain(leaders)
    await sample.pd.close()
  })

  it('starts with invalid persisted settings and reports them', async () => {
    const sample = await sampleDriver()
    await sample.pd.close()
    const metadata = await MetadataStore.open(sample.disk, { directory, rewriteAfterBytes: 1000 })
    const save = (name: string, text: string) => ({
      key: metadataKeys.scheduler(name),
      value: encodeText(text),
    })
    await metadata.commit([
      save(leaders, 'not JSON'),
      save('evict-leader-scheduler', '{"isRemoved":false,"settings":{"store-id-ranges":{"one":[]}}}'),
      save('new-scheduler', '{}'),
    ])
    await metadata.close()
    await sample.reopen()
    const { schedulers } = sample.pd.coordinator
    expect(schedulers.list().map(({ name }) => name)).toContain(leaders)
    expect(schedulers.problems).toEqual([
      expect.stringMatching(/^the saved settings of balance-leader-scheduler are invalid, so it runs with its default/),
      expect.stringMatching(/^the saved settings of evict-leader-scheduler are invalid, so it is disabled: .*"one" is/),
      'the saved scheduler new-scheduler has an unknown type and is disabled',
    ])
    await sample.pd.close()
  })

  it('rejects unknown schedulers and invalid options without changing anything', async () => {
    const { pd } = await sampleDriver()
    await expect(pd.coordinator.schedulers.add('my-scheduler', {})).rejects.toHaveProperty(
      'code',
      'PD_UNKNOWN_SCHEDULER_TYPE',
    )
    await expect(pd.settings.change({ maxReplicas: 0, leaderScheduleLimit: 1 })).rejects.toThrow(InvalidPdConfigError)
    expect(pd.placement.leaderScheduleLimit).toBe(4)
    await pd.close()
  })
})
