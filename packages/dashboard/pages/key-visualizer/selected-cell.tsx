import { useEffect, useRef, useState } from 'preact/hooks'
import { readJson } from '../data/polled.ts'
import { Link } from '../shell/link.tsx'
import { updateUrl } from '../shell/url-state.ts'
import { formatKeyRange, formatRate, formatTimeRange } from './heatmap-format.ts'
import { bucketAt, type HeatmapModel, type HeatmapResponse, toHeatmapModel } from './heatmap-model.ts'
import { type HeatmapView, heatmapPath, type TrafficType, trafficTypes } from './heatmap-view.ts'
import { useRegionLocations } from './region-location.ts'

const detailTypes = (Object.keys(trafficTypes) as TrafficType[]).filter((type) => type !== 'integration')

interface SelectedCellProps {
  readonly model: HeatmapModel
  readonly view: HeatmapView
}

/** Details of the selected cell. */
export function SelectedCell({ model, view }: SelectedCellProps) {
  const { timeMs = 0, key = '' } = view.cell ?? {}
  const [column, row] = [bucketAt(model.times, timeMs), bucketAt(model.keys, key)]
  const [fromMs, toMs] = [model.times[column]!, model.times[column + 1]!]
  const [startKey, endKey] = [model.keys[row]!, model.keys[row + 1]!]
  const rates = useRates({ ...view, time: { fromMs, toMs }, startKey, endKey })
  const regionLocation = useRegionLocations([startKey]).get(startKey)
  const [isCopied, setCopied] = useState(false)
  const section = useRef<HTMLElement>(null)
  // The cell may have been selected in the “Hottest ranges” table below, so scroll its details into view.
  useEffect(() => {
    section.current?.scrollIntoView({ block: 'nearest' })
    setCopied(false)
  }, [timeMs, key])
  const details: readonly (readonly [string, string])[] = [
    ['Keys', formatKeyRange(model, row)],
    ['Time', formatTimeRange(fromMs, toMs)],
    ...detailTypes.map(
      (type, index) => [trafficTypes[type].title, rates ? formatRate(type, rates[index]!) : '…'] as const,
    ),
  ]
  const copy = async () => {
    const hex = `Keys in hex: ${startKey || '-'} … ${endKey || '-'}`
    await navigator.clipboard.writeText([...details.map((detail) => detail.join(': ')), hex].join('\n'))
    setCopied(true)
  }
  return (
    <section class="heatmap-cell" aria-label="Selected cell" ref={section}>
      <dl>
        {details.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
        {regionLocation !== undefined && (
          <div>
            <dt>Now in region {regionLocation.regionId}</dt>
            <dd>
              {regionLocation.storeId === undefined ? (
                'no leader'
              ) : (
                <Link to={`?page=stores&store=${regionLocation.storeId}`}>Store {regionLocation.storeId}</Link>
              )}
            </dd>
          </div>
        )}
      </dl>
      <p class="heatmap-actions">
        {/* Browsers only expose the clipboard in secure contexts (HTTPS or localhost). */}
        {navigator.clipboard !== undefined && (
          <button type="button" onClick={copy}>
            {isCopied ? 'Copied' : 'Copy'}
          </button>
        )}
        <button type="button" onClick={() => updateUrl({ k0: startKey || undefined, k1: endKey || undefined })}>
          Zoom to these keys
        </button>
        <button type="button" onClick={() => updateUrl({ at: undefined, key: undefined })}>
          Close
        </button>
      </p>
    </section>
  )
}

/** Returns the mean rate of each of `detailTypes` over the view's time and key range, or `undefined` while loading. */
function useRates(view: HeatmapView): readonly number[] | undefined {
  const [rates, setRates] = useState<readonly number[]>()
  const path = heatmapPath(view, 0)
  // `view` is a new object on every render, so depend on `path`, which encodes the relevant fields.
  useEffect(() => {
    const abortController = new AbortController()
    setRates(undefined)
    const requests = detailTypes.map((type) =>
      readJson<HeatmapResponse>(heatmapPath({ ...view, type }, 0), abortController.signal),
    )
    Promise.all(requests).then(
      (responses) => setRates(responses.map((response) => meanRate(toHeatmapModel(response)))),
      // Ignore failures: the heatmap panel retries and shows the error.
      () => {},
    )
    return () => abortController.abort()
  }, [path])
  return rates
}

function meanRate({ rowSums, times }: HeatmapModel): number {
  return rowSums.reduce((sum, value) => sum + value, 0) / ((times.at(-1)! - times[0]!) / 60_000)
}
