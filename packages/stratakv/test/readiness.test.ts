import { findReadinessObstacle } from '@stratakv/client/internal/pd-http'
import type { RegionHeartbeat, StoreStats } from '@stratakv/core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { region, report, sampleDriver, stats, storeMeta, wholeRange } from '../../pd-server/test/sample-driver.ts'
import { inProcessPd } from '../../server/test/support/in-process-pd.ts'

/** One region, led by store 1, on the first `replicaCount` of `storeCount` stores. */
async function cluster({ storeCount = 3, replicaCount = 3 } = {}) {
  const sample = await sampleDriver()
  onTestFinished(() => sample.pd.close())
  const ids = Array.from({ length: storeCount }, (_, index) => index + 1)
  const only = region(2, wholeRange, { stores: ids.slice(0, replicaCount), confVer: 3 })
  await sample.pd.bootstrap(storeMeta(1), region(2, wholeRange))
  for (const id of ids) await sample.pd.putStore(storeMeta(id))

  /** Lets half a minute pass, with heartbeats that say this. */
  async function observe({
    silent = [] as number[],
    behind = [] as number[],
    storeStats = {} as Record<number, Partial<StoreStats>>,
  } = {}) {
    const fields: Partial<RegionHeartbeat> = {
      pendingPeers: only.peers.filter(({ storeId }) => behind.includes(storeId)),
    }
    await sample.clock.advance(30_000)
    for (const id of ids) if (!silent.includes(id)) await sample.pd.storeHeartbeat({ ...stats(id), ...storeStats[id] })
    await sample.pd.regionHeartbeat(report(only, fields))
  }
  return { sample, observe, obstacleFor: (id: number) => findReadinessObstacle(inProcessPd(sample.pd), id) }
}

describe('a node that has started is not ready', () => {
  it('while its own replica is behind', async () => {
    const { observe, obstacleFor } = await cluster()
    await observe({ behind: [3] })
    expect(await obstacleFor(3)).toBe('region 2 would lose its quorum without store 1; store 3 is behind')
  })

  it('while another running store has a backlog', async () => {
    const { observe, obstacleFor } = await cluster()
    await observe({ storeStats: { 2: { isBusy: true } } })
    expect(await obstacleFor(3)).toContain('store 2 is busy')
  })

  it('while PD rebuilds the replicas of the store that it replaces', async () => {
    const { sample, observe, obstacleFor } = await cluster({ storeCount: 4 })
    await observe({ silent: [3], behind: [3] })
    await sample.pd.removeStore(3, { force: true })
    expect(await obstacleFor(4)).toContain('store 3 is Offline')
  })

  it('before the regions have reported to a PD that has restarted', async () => {
    const { sample, observe, obstacleFor } = await cluster()
    await observe()
    await sample.reopen()
    expect(await obstacleFor(3)).toBe('some regions have not reported to PD yet')
  })
})

describe('a node that has started is ready', () => {
  it('if all replicas are current', async () => {
    const { observe, obstacleFor } = await cluster()
    await observe()
    expect(await obstacleFor(3)).toBeUndefined()
  })

  it('although another node stays down', async () => {
    const { observe, obstacleFor } = await cluster()
    await observe({ silent: [2], behind: [2] })
    expect(await obstacleFor(3)).toBeUndefined()
  })

  it.each([1, 2])('although the regions have only %s replicas', async (count) => {
    const { observe, obstacleFor } = await cluster({ storeCount: count, replicaCount: count })
    await observe()
    expect(await obstacleFor(1)).toBeUndefined()
  })
})
