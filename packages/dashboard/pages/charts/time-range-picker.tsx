import { updateUrl } from '../shell/url-state.ts'
import { spans, type TimeRangeSelection } from './time-range.ts'

/** Selects the time range of the charts. */
export function TimeRangePicker({ time }: { readonly time: TimeRangeSelection }) {
  const latestRange = { from: undefined, to: undefined, at: undefined }
  return (
    <form class="time-range-picker" onSubmit={(event) => event.preventDefault()}>
      <label>
        Time{' '}
        <select
          value={time.span}
          onChange={({ currentTarget }) => updateUrl({ ...latestRange, span: currentTarget.value })}
        >
          {Object.entries(spans).map(([name, { title }]) => (
            <option key={name} value={name}>
              {title}
            </option>
          ))}
        </select>
      </label>
      {time.fixed && (
        <>
          <span class="muted">
            {new Date(time.fixed.fromMs).toLocaleString()} to {new Date(time.fixed.toMs).toLocaleTimeString()}
          </span>
          <button type="button" onClick={() => updateUrl(latestRange)}>
            Show latest
          </button>
        </>
      )}
    </form>
  )
}
