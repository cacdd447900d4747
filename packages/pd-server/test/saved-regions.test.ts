import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { findClusterProblems } from '../src/cluster-problems.ts'
import { readPlacementDriverRecords } from '../src/index.ts'
import {
  bootstrap,
  directory,
  region,
  report,
  type SampleDriver,
  sampleDriver,
  stats,
  storeMeta,
  wholeRange,
} from './sample-driver.ts'

let sample: SampleDriver
const stateOf = (id: number) => sample.pd.storeRecord(id)?.meta.state
const beat = (id: number, regionCount = 1) => sample.pd.storeHeartbeat({ ...stats(id), regionCount })
const left = region(2, ['', 'm'], { version: 2 })
const right = region(3, ['m', ''], { version: 2, stores: [2] })

beforeEach(async () => {
  sample = await sampleDriver({ placement: { maxReplicas: 1 } })
  await bootstrap(sample.pd)
  await sample.pd.putStore(storeMeta(2))
})
afterEach(() => sample.pd.close())

describe('an offline store without peers in the region cache', () => {
  it('is no tombstone until every region has reported', async () => {
    await sample.pd.removeStore(2, { force: false })
    expect(stateOf(2)).toBe('offline')
    sample.pd.reportRegion(report(left))
    await beat(1)
    expect(stateOf(2)).toBe('offline')
    sample.pd.reportRegion(report(region(3, ['m', ''], { version: 2 })))
    await beat(1)
    expect(stateOf(2)).toBe('tombstone')
  })

  it('is no tombstone while it reports a replica itself', async () => {
    sample.pd.reportRegion(report(region(2, wholeRange)))
    await beat(2, 1)
    await sample.pd.removeStore(2, { force: false })
    expect(stateOf(2)).toBe('offline')
    await beat(2, 0)
    expect(stateOf(2)).toBe('tombstone')
  })

  it('becomes a tombstone only after the region records are durable', async () => {
    for (const each of [left, right]) sample.pd.reportRegion(report(each))
    await sample.reopen()
    await sample.pd.removeStore(2, { force: false })
    for (const each of [left, region(3, ['m', ''], { version: 2, confVer: 3 })]) sample.pd.reportRegion(report(each))
    await beat(1)
    const saved = await readPlacementDriverRecords(sample.disk, directory)
    expect(stateOf(2)).toBe('tombstone')
    expect(saved!.regions.flatMap(({ peers }) => peers.map(({ storeId }) => storeId))).toEqual([1, 1])
  })
})

describe('after a restart of PD', () => {
  beforeEach(async () => {
    for (const each of [left, right]) sample.pd.reportRegion(report(each))
    await sample.reopen()
    sample.pd.reportRegion(report(left))
  })

  it('the resolved timestamp waits for the stores whose leaders have not reported', async () => {
    await sample.pd.reportResolvedTs(1, 100n)
    expect(sample.pd.resolvedTs).toBe(0n)
    await sample.pd.reportResolvedTs(2, 50n)
    expect(sample.pd.resolvedTs).toBe(50n)
  })

  it('a region that never reports has lost its quorum, although its stores are up', async () => {
    // Each region of this cluster has one replica.
    const problems = () => findClusterProblems(sample.pd).filter(({ type }) => type !== 'single-point-of-failure')
    await sample.clock.advance(120_000)
    for (const id of [1, 2]) await beat(id)
    expect(problems()).toEqual([])
    await sample.clock.advance(1)
    expect(problems()).toMatchObject([{ type: 'quorum-lost', storeIds: [2] }])
    sample.pd.reportRegion(report(right))
    expect(problems()).toEqual([])
  })
})
