import { expect, it } from 'vitest'
import { findClusterProblems } from '../src/cluster-problems.ts'
import { region, report, sampleDriver, stats, storeMeta, wholeRange } from './sample-driver.ts'

it.each([
  [undefined, 20_000],
  [1000, 4000],
  [60_000, 120_000],
])(
  'stores without a leader, with the heartbeat interval %s, count as lost only after %s ms',
  async (intervalMs, lostMs) => {
    const { pd, clock } = await sampleDriver()
    const beat = (id: number) =>
      pd.storeHeartbeat({ ...stats(id), ...(intervalMs && { heartbeatIntervalMs: intervalMs }) })
    await pd.bootstrap(storeMeta(1), region(2, wholeRange))
    for (const id of [2, 3]) await pd.putStore(storeMeta(id))
    await pd.regionHeartbeat(report(region(2, wholeRange, { stores: [1, 2, 3], confVer: 3 })))
    for (const id of [1, 2, 3]) await beat(id)
    const recover = () => pd.unsafeRecovery.start([2, 3], { timeoutMs: 1000, isDryRun: true })

    await clock.advance(lostMs)
    await beat(1)
    expect(findClusterProblems(pd)).toEqual([])
    expect(recover).toThrow('store 2 is up and connected')
    await clock.advance(1)
    expect(findClusterProblems(pd)).toMatchObject([{ type: 'quorum-lost', storeIds: [1, 2, 3] }])
    expect(recover).not.toThrow()
    await beat(3)
    expect(findClusterProblems(pd)).toEqual([])
    await pd.close()
  },
)

it('reports a store that has no space for new data, until it has some again', async () => {
  const { pd } = await sampleDriver()
  await pd.bootstrap(storeMeta(1), region(2, wholeRange))
  await pd.storeHeartbeat({ ...stats(1), availableBytes: 0 })
  expect(findClusterProblems(pd)).toMatchObject([{ type: 'disk-full', severity: 'critical', storeIds: [1] }])
  await pd.storeHeartbeat(stats(1))
  expect(findClusterProblems(pd)).toEqual([])
  await pd.close()
})
