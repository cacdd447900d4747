import { useMemo } from 'preact/hooks'
import uPlot from 'uplot'
import { barePlot, cssColor, Plot, type PlotOptions, zeroBasedScale } from '../charts/plot.tsx'
import type { HeatmapModel } from './heatmap-model.ts'

interface MarginalHistogramProps {
  readonly model: HeatmapModel
  /** `rows` draws horizontal bars, stacked vertically. `columns` draws downward bars, side by side. */
  readonly axis: 'rows' | 'columns'
}

/** Row or column totals beside the heatmap. The “Hottest ranges” table lists the largest row totals as text. */
export function MarginalHistogram({ model, axis }: MarginalHistogramProps) {
  const isRows = axis === 'rows'
  const data = useMemo((): uPlot.AlignedData => {
    const sums = isRows ? model.rowSums : model.columnSums
    // There is one more boundary than there are totals.
    return [isRows ? [...model.keys.keys()] : [...model.times], [...sums, 0]]
  }, [model, isRows])
  const color = cssColor('var(--accent)')
  const options: PlotOptions = {
    ...barePlot,
    cursor: { show: false },
    scales: isRows
      ? { x: { time: false, ori: 1, dir: -1 }, y: { ...zeroBasedScale, ori: 0 } }
      : { y: { ...zeroBasedScale, dir: -1 } },
    // The stroke keeps a bar visible that is thinner than a pixel.
    series: [{}, { fill: color, stroke: color, paths: uPlot.paths.stepped!({ align: 1 }), points: { show: false } }],
  }
  return <Plot class={`heatmap-${axis}`} options={options} data={data} />
}
