import type { ComponentChildren } from 'preact'
import type { Polled } from '../data/polled.ts'

interface PanelProps<T> {
  readonly title: string
  readonly data: Polled<T>
  /** Renders the latest data. */
  readonly children: (value: T) => ComponentChildren
}

/**
 * A page section with its own data. If a request fails, the panel shows the error and keeps its last data; other panels
 * are unaffected.
 */
export function Panel<T>({ title, data: { value, receivedAtMs, error }, children }: PanelProps<T>) {
  return (
    <section class="panel" aria-label={title}>
      <h2>{title}</h2>
      {error !== undefined && (
        <p class="failure" role="status">
          {receivedAtMs === undefined ? 'No data' : `No new data since ${new Date(receivedAtMs).toLocaleTimeString()}`}:{' '}
          {error}
        </p>
      )}
      {value === undefined ? error === undefined && <p class="muted">Loading…</p> : children(value)}
    </section>
  )
}
