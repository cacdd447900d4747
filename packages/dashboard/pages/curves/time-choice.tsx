import { changeAddress } from '../shell/address.ts'
import { type CurveTime, spans } from './curve-time.ts'

/** Selects the time range of the charts. */
export function TimeChoice({ time }: { readonly time: CurveTime }) {
  const newest = { from: undefined, to: undefined }
  return (
    <form class="time-choice" onSubmit={(event) => event.preventDefault()}>
      <label>
        Time{' '}
        <select
          value={time.span}
          onChange={({ currentTarget }) => changeAddress({ ...newest, span: currentTarget.value })}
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
          <span class="quiet">
            {new Date(time.fixed.fromMs).toLocaleString()} to {new Date(time.fixed.toMs).toLocaleTimeString()}
          </span>
          <button type="button" onClick={() => changeAddress(newest)}>
            Show latest
          </button>
        </>
      )}
    </form>
  )
}
