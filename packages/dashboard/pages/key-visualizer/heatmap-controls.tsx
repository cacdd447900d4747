import { updateUrl } from '../shell/url-state.ts'
import { Field, toSelectOptions, UrlSelect } from '../ui/field.tsx'
import { resetZoom } from './heatmap-chart.tsx'
import { palettes } from './heatmap-image.ts'
import { type HeatmapView, maxBrightness, spans, trafficTypes } from './heatmap-view.ts'

/** Controls for the heatmap's data and appearance. */
export function HeatmapControls({ view }: { readonly view: HeatmapView }) {
  const isZoomed = view.time !== undefined || view.startKey !== '' || view.endKey !== ''
  return (
    <form class="heatmap-controls" onSubmit={(event) => event.preventDefault()}>
      <UrlSelect
        label="Time"
        value={view.span}
        options={toSelectOptions(spans)}
        toUrlChange={(span) => ({ span, from: undefined, to: undefined })}
      />
      <UrlSelect
        label="Metric"
        value={view.type}
        options={toSelectOptions(trafficTypes)}
        toUrlChange={(type) => ({ type })}
      />
      <UrlSelect
        label="Colors"
        value={view.palette}
        options={toSelectOptions(palettes)}
        toUrlChange={(palette) => ({ palette })}
      />
      <Field label="Brightness">
        <input
          type="range"
          min={0}
          max={maxBrightness}
          value={view.brightness}
          onInput={({ currentTarget }) => updateUrl({ bright: currentTarget.value }, true)}
        />
      </Field>
      <Field label="Key separator">
        <input
          class="heatmap-separator"
          type="text"
          value={view.separator}
          placeholder="e.g. /"
          onInput={({ currentTarget }) => updateUrl({ sep: currentTarget.value || undefined }, true)}
        />
      </Field>
      {isZoomed && (
        <button type="button" onClick={() => updateUrl(resetZoom)}>
          Reset zoom
        </button>
      )}
    </form>
  )
}
