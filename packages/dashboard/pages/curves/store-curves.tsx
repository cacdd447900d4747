import type { StoreHistory } from '../data/store-histories.ts'
import { bytesText, countText, msText } from '../ui/amount.ts'
import { CurveChart } from './curve-chart.tsx'
import { curvesByStore, storeAt } from './curves.ts'

/** Charts of resource usage, with one series per store. */
export function StoreCurves({ histories }: { readonly histories: readonly StoreHistory[] }) {
  const explain = (figure: string) => (timeMs: number) => storeAt(histories, figure, timeMs)
  const shared = { empty: 'No data.' }
  return (
    <>
      <CurveChart
        title="CPU usage (cores)"
        set={curvesByStore(histories, 'cpu_cores')}
        format={(cores) => cores.toFixed(2)}
        storeAt={explain('cpu_cores')}
        {...shared}
      />
      <CurveChart
        title="Event loop delay"
        set={curvesByStore(histories, 'loop_delay_p99_ms')}
        format={msText}
        storeAt={explain('loop_delay_p99_ms')}
        {...shared}
      />
      <CurveChart
        title="Memory"
        set={curvesByStore(histories, 'memory_bytes')}
        format={bytesText}
        storeAt={explain('memory_bytes')}
        {...shared}
      />
      <CurveChart
        title="Available disk space"
        set={curvesByStore(histories, 'disk_available_bytes')}
        format={bytesText}
        {...shared}
      />
      <CurveChart title="Leaders" set={curvesByStore(histories, 'leaders')} format={countText} {...shared} />
    </>
  )
}
