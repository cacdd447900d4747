import type { StoreHistory } from '../data/store-histories.ts'
import { formatBytes, formatCount, formatMs } from '../ui/number-format.ts'
import { seriesByStore, storeAt } from './series.ts'
import { TimeSeriesChart } from './time-series-chart.tsx'

/** Charts of resource usage, with one series per store. */
export function StoreCharts({ histories }: { readonly histories: readonly StoreHistory[] }) {
  const explain = (metric: string) => (timeMs: number) => storeAt(histories, metric, timeMs)
  const shared = { empty: 'No data.' }
  return (
    <>
      <TimeSeriesChart
        title="CPU usage (cores)"
        set={seriesByStore(histories, 'cpu_cores')}
        format={(cores) => cores.toFixed(2)}
        storeAt={explain('cpu_cores')}
        {...shared}
      />
      <TimeSeriesChart
        title="Event loop delay"
        set={seriesByStore(histories, 'loop_delay_p99_ms')}
        format={formatMs}
        storeAt={explain('loop_delay_p99_ms')}
        {...shared}
      />
      <TimeSeriesChart
        title="Memory"
        set={seriesByStore(histories, 'memory_bytes')}
        format={formatBytes}
        storeAt={explain('memory_bytes')}
        {...shared}
      />
      <TimeSeriesChart
        title="Available disk space"
        set={seriesByStore(histories, 'disk_available_bytes')}
        format={formatBytes}
        {...shared}
      />
      <TimeSeriesChart title="Leaders" set={seriesByStore(histories, 'leaders')} format={formatCount} {...shared} />
    </>
  )
}
