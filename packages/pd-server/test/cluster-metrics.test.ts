import type { Telemetry } from '@stratakv/core'
import { noTelemetry } from '@stratakv/core'
import { updateClusterMetrics } from '@stratakv/pd-server/service'
import { expect, it } from 'vitest'
import { bootstrap, region, report, sampleDriver, stats, storeMeta, wholeRange } from './sample-driver.ts'

/** Keeps the values of gauges by name and labels. */
function recording(): { readonly telemetry: Telemetry; readonly values: Record<string, number> } {
  const values: Record<string, number> = {}
  const gauge: Telemetry['gauge'] = ({ name }) => ({
    set: (value, ...labels) => {
      values[[name, ...labels].join(' ')] = value
    },
  })
  return { telemetry: { ...noTelemetry(), gauge }, values }
}

it('reports stores and regions that need attention', async () => {
  const { pd, clock } = await sampleDriver()
  await bootstrap(pd)
  await pd.putStore(storeMeta(3))
  await pd.storeHeartbeat({ ...stats(1), availableBytes: 2 ** 30, slowScore: 90, bytesWritten: 500 })
  await clock.advance(60_000)
  await pd.storeHeartbeat(stats(3))
  await pd.regionHeartbeat(report(region(2, wholeRange)))
  const { telemetry, values } = recording()
  await updateClusterMetrics(pd, telemetry)
  expect(values).toMatchObject({
    'pd_cluster_status store_up_count': 1,
    'pd_cluster_status store_disconnected_count': 1,
    'pd_cluster_status store_down_count': 0,
    'pd_cluster_status store_low_space_count': 1,
    'pd_cluster_status store_slow_count': 1,
    'pd_cluster_status leader_count': 1,
    'pd_regions_status miss-peer-region-count': 1,
    'pd_regions_status empty-region-count': 1,
    'pd_scheduler_store_status store1:20160 1 store_write_rate_bytes': 50,
    'pd_scheduler_store_status store3:20160 3 region_count': 0,
  })
  await pd.close()
})

it('scans regions in batches of a thousand, yielding to other requests in between', async () => {
  const { pd, clock } = await sampleDriver()
  await bootstrap(pd)
  const boundary = (at: number) => (at === 0 || at === 2500 ? '' : String(at).padStart(4, '0'))
  for (let at = 0; at < 2500; at++)
    pd.reportRegion(report(region(at + 10, [boundary(at), boundary(at + 1)], { version: 2 })))
  const { telemetry, values } = recording()
  const counting = updateClusterMetrics(pd, telemetry)
  expect(values).not.toHaveProperty('pd_regions_status empty-region-count')
  await clock.advance(2)
  await counting
  expect(values).toMatchObject({ 'pd_regions_status empty-region-count': 2500 })
  await pd.close()
})
