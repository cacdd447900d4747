import type { Polled } from '../data/polled.ts'
import { addressValue, addressWith } from '../shell/address.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { Panel } from '../ui/panel.tsx'
import { Table } from '../ui/table.tsx'
import { ChosenCell } from './heat-cell.tsx'
import { HeatChart } from './heat-chart.tsx'
import { HeatControls } from './heat-controls.tsx'
import { useHeat } from './heat-data.ts'
import { HeatHelp } from './heat-help.tsx'
import { type HeatModel, hottestRanges } from './heat-model.ts'
import { type HeatView, heatView } from './heat-view.ts'
import { amountText, rowText, timeText } from './heat-words.ts'
import { useRegionPlaces } from './region-place.ts'

export const heatPage: Page = { name: 'keyviz', title: 'Key Visualizer', Content: Heat }

const hottestCount = 20

function Heat() {
  const view = heatView(addressValue)
  const heat = useHeat(view)
  const isKnown = heat.value?.columns.some((column) => column !== undefined) ?? false
  return (
    <>
      <Panel title="Traffic by key and time" data={heat}>
        {(model) => (
          <>
            <HeatControls view={view} />
            {isKnown ? (
              <HeatChart model={model} view={view} />
            ) : (
              <p class="quiet">
                No data for this time range. Regions report once per minute, and the first column appears two minutes
                after the cluster starts.
              </p>
            )}
            {isKnown && view.cell !== undefined && <ChosenCell model={model} view={view} />}
          </>
        )}
      </Panel>
      <Hottest heat={heat} view={view} />
      <HeatHelp />
    </>
  )
}

function Hottest({ heat, view }: { readonly heat: Polled<HeatModel>; readonly view: HeatView }) {
  const ranges = heat.value === undefined ? [] : hottestRanges(heat.value, hottestCount)
  const places = useRegionPlaces(ranges.map(({ row }) => heat.value!.keys[row]!))
  return (
    <Panel title="Hottest ranges" data={heat}>
      {(model) => (
        <Table
          caption='Key ranges with the most traffic in this time range'
          columns={[
            {
              title: 'Keys',
              cell: ({ row, peakColumn }) => (
                <Link to={addressWith({ at: model.times[peakColumn]!, key: model.keys[row]! })}>
                  {rowText(model, row)}
                </Link>
              ),
            },
            { title: 'Traffic', cell: ({ sum }) => amountText(view.type, sum), isNumber: true },
            { title: 'Share', cell: ({ share }) => `${(share * 100).toFixed(1)}%`, isNumber: true },
            {
              title: 'Peak time',
              cell: ({ peakColumn }) => timeText(model.times[peakColumn]!, model.times[peakColumn + 1]!),
            },
            {
              title: 'Current leader',
              cell: ({ row }) => {
                const storeId = places.get(model.keys[row]!)?.storeId
                return storeId === undefined ? '' : <Link to={`?page=stores&store=${storeId}`}>Store {storeId}</Link>
              },
            },
          ]}
          rows={ranges}
          keyOf={({ row }) => row}
          empty='No traffic in this time range.'
        />
      )}
    </Panel>
  )
}
