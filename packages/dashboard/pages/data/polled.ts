import { useEffect, useState } from 'preact/hooks'
import { apiFetch } from './api-fetch.ts'

/** The latest result of a polled request. */
export interface Polled<T> {
  /** `undefined` until the first response. Retained when later requests fail. */
  readonly value: T | undefined
  /** When `value` was received, in Unix milliseconds. */
  readonly receivedAtMs: number | undefined
  /** The error of the last request, or `undefined` if it succeeded. */
  readonly error: string | undefined
}

const initialState = { value: undefined, receivedAtMs: undefined, error: undefined }

/**
 * Polls JSON from a path under `/dashboard/api/`, waiting `pollIntervalMs` after each response. Pauses while the page
 * is hidden. Does nothing if `path` is undefined.
 */
export function usePolled<T>(path: string | undefined, pollIntervalMs = 5000): Polled<T> {
  return usePolling(path, (signal) => readJson<T>(path!, signal), pollIntervalMs)
}

/**
 * Like {@link usePolled}, but for any request. `requestKey` identifies the request: when the key changes, the old
 * result is discarded. Does nothing if `requestKey` is undefined.
 */
export function usePolling<T>(
  requestKey: string | undefined,
  fetchValue: (signal: AbortSignal) => Promise<T>,
  pollIntervalMs = 5000,
): Polled<T> {
  const [polled, setPolled] = useState<Polled<T>>(initialState)
  useEffect(() => {
    setPolled(initialState)
    if (requestKey === undefined) return undefined
    const abortController = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    const poll = async () => {
      try {
        const value = await fetchValue(abortController.signal)
        if (abortController.signal.aborted) return
        setPolled({ value, receivedAtMs: Date.now(), error: undefined })
      } catch (error) {
        if (abortController.signal.aborted) return
        setPolled((previous) => ({ ...previous, error: error instanceof Error ? error.message : String(error) }))
      }
      if (!document.hidden) timer = setTimeout(poll, pollIntervalMs)
    }
    const onVisibilityChange = () => {
      clearTimeout(timer)
      if (!document.hidden) void poll()
    }
    document.addEventListener('visibilitychange', onVisibilityChange)
    void poll()
    return () => {
      abortController.abort()
      clearTimeout(timer)
      document.removeEventListener('visibilitychange', onVisibilityChange)
    }
  }, [requestKey, pollIntervalMs])
  return polled
}

/** Fetches JSON from a path under `/dashboard/api/`. @throws like `apiFetch` */
export async function readJson<T>(path: string, signal?: AbortSignal): Promise<T> {
  return (await (await apiFetch(path, signal)).json()) as T
}
