import type { Polled } from '../data/polled.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { urlParam, urlWith } from '../shell/url-state.ts'
import { Panel } from '../ui/panel.tsx'
import { Table } from '../ui/table.tsx'
import { HeatmapChart } from './heatmap-chart.tsx'
import { HeatmapControls } from './heatmap-controls.tsx'
import { useHeatmap } from './heatmap-data.ts'
import { formatAmount, formatKeyRange, formatTimeRange } from './heatmap-format.ts'
import { HeatmapHelp } from './heatmap-help.tsx'
import { type HeatmapModel, hottestRanges } from './heatmap-model.ts'
import { type HeatmapView, parseHeatmapView } from './heatmap-view.ts'
import { useRegionLocations } from './region-location.ts'
import { SelectedCell } from './selected-cell.tsx'

export const keyVisualizerPage: Page = { name: 'keyviz', title: 'Key Visualizer', Content: KeyVisualizer }

const hottestCount = 20

function KeyVisualizer() {
  const view = parseHeatmapView(urlParam)
  const heatmap = useHeatmap(view)
  const hasData = heatmap.value?.columns.some((column) => column !== undefined) ?? false
  return (
    <>
      <Panel title="Traffic by key and time" data={heatmap}>
        {(model) => (
          <>
            <HeatmapControls view={view} />
            {hasData ? (
              <HeatmapChart model={model} view={view} />
            ) : (
              <p class="muted">
                No data for this time range. Regions report once per minute, and the first column appears two minutes
                after the cluster starts.
              </p>
            )}
            {hasData && view.cell !== undefined && <SelectedCell model={model} view={view} />}
          </>
        )}
      </Panel>
      <HottestRanges heatmap={heatmap} view={view} />
      <HeatmapHelp />
    </>
  )
}

function HottestRanges({ heatmap, view }: { readonly heatmap: Polled<HeatmapModel>; readonly view: HeatmapView }) {
  const ranges = heatmap.value === undefined ? [] : hottestRanges(heatmap.value, hottestCount)
  const locations = useRegionLocations(ranges.map(({ row }) => heatmap.value!.keys[row]!))
  return (
    <Panel title="Hottest ranges" data={heatmap}>
      {(model) => (
        <Table
          caption="Key ranges with the most traffic in this time range"
          columns={[
            {
              title: 'Keys',
              cell: ({ row, peakColumn }) => (
                <Link to={urlWith({ at: model.times[peakColumn]!, key: model.keys[row]! })}>
                  {formatKeyRange(model, row)}
                </Link>
              ),
            },
            { title: 'Traffic', cell: ({ sum }) => formatAmount(view.type, sum), isNumber: true },
            { title: 'Share', cell: ({ share }) => `${(share * 100).toFixed(1)}%`, isNumber: true },
            {
              title: 'Peak time',
              cell: ({ peakColumn }) => formatTimeRange(model.times[peakColumn]!, model.times[peakColumn + 1]!),
            },
            {
              title: 'Current leader',
              cell: ({ row }) => {
                const storeId = locations.get(model.keys[row]!)?.storeId
                return storeId === undefined ? '' : <Link to={`?page=stores&store=${storeId}`}>Store {storeId}</Link>
              },
            },
          ]}
          rows={ranges}
          keyOf={({ row }) => row}
          emptyText="No traffic in this time range."
        />
      )}
    </Panel>
  )
}
