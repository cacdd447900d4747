import type { StoreHistory } from '../data/store-histories.ts'
import { urlWith } from '../shell/url-state.ts'
import { formatBytes, formatCount, formatMs } from '../ui/number-format.ts'
import { findPeakStore, seriesByStore } from './series.ts'
import { TimeSeriesChart } from './time-series-chart.tsx'

/** Charts of resource usage, with one series per store. */
export function StoreCharts({ histories }: { readonly histories: readonly StoreHistory[] }) {
  const peakStoreFinder = (metric: string) => (timeMs: number) => findPeakStore(histories, metric, timeMs)
  const memoryUrlAt = (at: number) => {
    const node = findPeakStore(histories, 'memory_bytes', at) ?? histories[0]?.storeId
    return urlWith({ page: 'memory', store: undefined, node, at })
  }
  const commonProps = { emptyText: 'No data. A store takes a sample every 10 seconds.' }
  return (
    <>
      <TimeSeriesChart
        title="CPU usage (cores)"
        seriesSet={seriesByStore(histories, 'cpu_cores')}
        format={(cores) => cores.toFixed(2)}
        getProfileStore={peakStoreFinder('cpu_cores')}
        {...commonProps}
      />
      <TimeSeriesChart
        title="Event loop delay"
        seriesSet={seriesByStore(histories, 'loop_delay_p99_ms')}
        format={formatMs}
        getProfileStore={peakStoreFinder('loop_delay_p99_ms')}
        {...commonProps}
      />
      <TimeSeriesChart
        title="Memory"
        seriesSet={seriesByStore(histories, 'memory_bytes')}
        format={formatBytes}
        link={{ title: 'View breakdown', urlAt: memoryUrlAt }}
        {...commonProps}
      />
      <TimeSeriesChart
        title="Available disk space"
        seriesSet={seriesByStore(histories, 'disk_available_bytes')}
        format={formatBytes}
        {...commonProps}
      />
      <TimeSeriesChart
        title="Leaders"
        seriesSet={seriesByStore(histories, 'leaders')}
        format={formatCount}
        {...commonProps}
      />
    </>
  )
}
