import { useEffect, useRef, useState } from 'preact/hooks'
import { readJson } from '../data/polled.ts'
import { changeAddress } from '../shell/address.ts'
import { Link } from '../shell/link.tsx'
import { type HeatAnswer, type HeatModel, heatModel, partAt } from './heat-model.ts'
import { type HeatView, heatPath, type TrafficType, trafficTypes } from './heat-view.ts'
import { rateText, rowText, timeText } from './heat-words.ts'
import { useRegionPlaces } from './region-place.ts'

const types = (Object.keys(trafficTypes) as TrafficType[]).filter((type) => type !== 'integration')

interface ChosenCellProps {
  readonly model: HeatModel
  readonly view: HeatView
}

/** Details of the selected cell. */
export function ChosenCell({ model, view }: ChosenCellProps) {
  const { timeMs = 0, key = '' } = view.cell ?? {}
  const [column, row] = [partAt(model.times, timeMs), partAt(model.keys, key)]
  const [fromMs, toMs] = [model.times[column]!, model.times[column + 1]!]
  const [startKey, endKey] = [model.keys[row]!, model.keys[row + 1]!]
  const rates = useRates({ ...view, time: { fromMs, toMs }, startKey, endKey })
  const place = useRegionPlaces([startKey]).get(startKey)
  const [isCopied, setCopied] = useState(false)
  const section = useRef<HTMLElement>(null)
  // The cell may have been selected in the table further down, so scroll its details into view.
  useEffect(() => {
    section.current?.scrollIntoView({ block: 'nearest' })
    setCopied(false)
  }, [timeMs, key])
  const facts: readonly (readonly [string, string])[] = [
    ['Keys', rowText(model, row)],
    ['Time', timeText(fromMs, toMs)],
    ...types.map((type, index) => [trafficTypes[type].title, rates ? rateText(type, rates[index]!) : '…'] as const),
  ]
  const copy = async () => {
    const hex = `Keys in hex: ${startKey || '-'} … ${endKey || '-'}`
    await navigator.clipboard.writeText([...facts.map((fact) => fact.join(': ')), hex].join('\n'))
    setCopied(true)
  }
  return (
    <section class="heat-cell" aria-label="Selected cell" ref={section}>
      <dl>
        {facts.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
        {place !== undefined && (
          <div>
            <dt>Now in region {place.regionId}</dt>
            <dd>
              {place.storeId === undefined ? (
                'no leader'
              ) : (
                <Link to={`?page=stores&store=${place.storeId}`}>Store {place.storeId}</Link>
              )}
            </dd>
          </div>
        )}
      </dl>
      <p class="heat-actions">
        {/* Browsers only expose the clipboard in secure contexts (HTTPS or localhost). */}
        {navigator.clipboard !== undefined && (
          <button type="button" onClick={copy}>
            {isCopied ? 'Copied' : 'Copy'}
          </button>
        )}
        <button type="button" onClick={() => changeAddress({ k0: startKey || undefined, k1: endKey || undefined })}>
          Zoom to these keys
        </button>
        <button type="button" onClick={() => changeAddress({ at: undefined, key: undefined })}>
          Close
        </button>
      </p>
    </section>
  )
}

/** Returns the mean rate of each of `types` over the view's time and key range, or `undefined` while loading. */
function useRates(view: HeatView): readonly number[] | undefined {
  const [rates, setRates] = useState<readonly number[]>()
  const path = heatPath(view, 0)
  // `view` is a new object on every render; `path` captures the parts that matter.
  useEffect(() => {
    const end = new AbortController()
    setRates(undefined)
    const asked = types.map((type) => readJson<HeatAnswer>(heatPath({ ...view, type }, 0), end.signal))
    Promise.all(asked).then(
      (answers) => setRates(answers.map((answer) => meanRate(heatModel(answer)))),
      // The heatmap retries and shows the error.
      () => {},
    )
    return () => end.abort()
  }, [path])
  return rates
}

function meanRate({ rowSums, times }: HeatModel): number {
  return rowSums.reduce((sum, each) => sum + each, 0) / ((times.at(-1)! - times[0]!) / 60_000)
}
