import { type ClusterStatus, fetchClusterStatus } from '@stratakv/client/internal/pd-http'
import { describe, expect, it } from 'vitest'
import { estimateRemainingSeconds } from '../../client/src/pd-http/cluster-status.ts'
import { region, report, sampleDriver, stats, storeMeta, wholeRange } from '../../pd-server/test/sample-driver.ts'
import { inProcessPd } from '../../server/test/support/in-process-pd.ts'
import { formatStatus } from '../src/status-format.ts'

const status: ClusterStatus = {
  placement_driver: { leader: 'pd-2', member_count: 3 },
  stores: [
    {
      id: 1,
      address: 'db1:20160',
      state: 'Up',
      notes: ['drained'],
      leader_count: 312,
      region_count: 3000,
      available: '75.6GiB',
      capacity: '252GiB',
      uptime: '3h2m1.5s',
      version: '6.1.0',
      labels: { zone: 'a', host: 'b1' },
    },
    {
      id: 14,
      address: 'db2:20160',
      state: 'Disconnected',
      notes: [],
      leader_count: 2688,
      region_count: 3000,
      available: '1.2TiB',
      capacity: '2TiB',
      uptime: '58s',
      version: '6.1.0',
      labels: {},
    },
  ],
  regions: { count: 3000, missing_peer_count: 0, pending_peer_count: 12, down_peer_count: 3 },
  schedulers: [
    {
      name: 'balance-leader-scheduler',
      status: 'pending',
      summary: 'leader-schedule-limit 4 reached; 312 operators pending',
      waiting_moves: 312,
      seconds_left: 95,
    },
    { name: 'label-scheduler', summary: '', waiting_moves: 0 },
  ],
  operators: [{ reason: 'balance-leader', count: 4 }],
}

it('shows a cluster on one screen', () => {
  expect(formatStatus(status)).toBe(`PD                 leader pd-2, 3 members

STORE  ADDRESS    STATE         LEADERS  REGIONS  AVAILABLE  CAPACITY  UPTIME  LABELS
1      db1:20160  Up, drained       312     3000    75.6GiB    252GiB  3h2m1s  zone=a host=b1
14     db2:20160  Disconnected     2688     3000     1.2TiB      2TiB  58s

regions            3000: 12 with pending peers, 3 with down peers

SCHEDULER       STATE    PENDING  ENDS IN  DETAILS
balance-leader  pending      312       2m  leader-schedule-limit 4 reached; 312 operators pending
label           -              -        -

running operators  4 balance-leader
`)
})

describe('the cluster status', () => {
  it("reflects PD's state, with an estimate for the pending operators", async () => {
    const sample = await sampleDriver({ placement: { maxReplicas: 2 } })
    const pd = inProcessPd(sample.pd)
    await sample.pd.bootstrap(storeMeta(1, { labels: [{ key: 'zone', value: 'a' }] }), region(2, wholeRange))
    await sample.pd.putStore(storeMeta(2))
    for (const id of [1, 2]) await sample.pd.storeHeartbeat(stats(id))
    const regions = Array.from({ length: 4 }, (_, at) =>
      region(10 + at, [at === 0 ? '' : `k${at}`, at === 3 ? '' : `k${at + 1}`], { version: 2, stores: [1, 2] }),
    )
    const listening = [1, 2].map((id) => sample.pd.openRegionHeartbeats(id, () => {}))
    for (const each of regions) await listening[0]!.report(report(each))
    await pd.change('POST', '/schedulers', { name: 'evict-leader-scheduler', store_id: 1 })
    // Two leaders are transferred a second apart, and two remain.
    for (const each of regions.slice(0, 2)) {
      await sample.clock.advance(1000)
      await listening[1]!.report(report(each, { leader: each.peers[1]!, term: 6 }))
    }
    const found = await fetchClusterStatus(pd, Math.floor(sample.clock.unixMs() / 1000))
    expect(found).toMatchObject({
      placement_driver: { leader: 'pd', member_count: 1 },
      stores: [
        { id: 1, state: 'Up', leader_count: 2, region_count: 4, labels: { zone: 'a' } },
        { id: 2, state: 'Up', leader_count: 2, region_count: 4, labels: {} },
      ],
      regions: { count: 4, missing_peer_count: 0 },
      operators: [{ reason: 'evict-leader', count: 2 }],
    })
    const evicting = found.schedulers.find(({ name }) => name === 'evict-leader-scheduler')!
    expect(evicting.summary).not.toBe('')
    expect(evicting.seconds_left).toBe(2)
    await sample.pd.close()
  })

  it('has no estimate until two operators have finished', () => {
    expect(estimateRemainingSeconds(100, [1000])).toBeUndefined()
    expect(estimateRemainingSeconds(0, [1000, 2000])).toBeUndefined()
    expect(estimateRemainingSeconds(100, [1000, 1100, 1200])).toBe(10)
  })
})
