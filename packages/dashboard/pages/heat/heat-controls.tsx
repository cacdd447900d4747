import { changeAddress } from '../shell/address.ts'
import { Choice, Field, titlesOf } from '../ui/field.tsx'
import { wholeMap } from './heat-chart.tsx'
import { palettes } from './heat-picture.ts'
import { type HeatView, maxBrightness, spans, trafficTypes } from './heat-view.ts'

/** Controls for the heatmap's data and appearance. */
export function HeatControls({ view }: { readonly view: HeatView }) {
  const isZoomed = view.time !== undefined || view.startKey !== '' || view.endKey !== ''
  return (
    <form class="heat-controls" onSubmit={(event) => event.preventDefault()}>
      <Choice
        label="Time"
        value={view.span}
        options={titlesOf(spans)}
        change={(span) => ({ span, from: undefined, to: undefined })}
      />
      <Choice label="Metric" value={view.type} options={titlesOf(trafficTypes)} change={(type) => ({ type })} />
      <Choice label="Colors" value={view.palette} options={titlesOf(palettes)} change={(palette) => ({ palette })} />
      <Field label="Brightness">
        <input
          type="range"
          min={0}
          max={maxBrightness}
          value={view.brightness}
          onInput={({ currentTarget }) => changeAddress({ bright: currentTarget.value }, true)}
        />
      </Field>
      <Field label="Key separator">
        <input
          class="heat-separator"
          type="text"
          value={view.separator}
          placeholder="e.g. /"
          onInput={({ currentTarget }) => changeAddress({ sep: currentTarget.value || undefined }, true)}
        />
      </Field>
      {isZoomed && (
        <button type="button" onClick={() => changeAddress(wholeMap)}>
          Reset zoom
        </button>
      )}
    </form>
  )
}
