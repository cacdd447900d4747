import type { HistoryReport } from '@stratakv/status-server/internal/reports'
import { type Polled, readJson, usePolling } from './polled.ts'

/** A store's metrics history, or the error from fetching it. */
export interface StoreHistory<Report = HistoryReport> {
  readonly storeId: number
  /** `undefined` if the request failed. */
  readonly report: Report | undefined
  readonly error: string | undefined
}

/** The sampling interval of the history. */
const intervalMs = 10_000

/**
 * Polls the metrics history of stores. An unreachable store does not affect the others.
 *
 * @param lookbackMs how far back to read; ignored if `fixedRange` is given
 * @param path the history's path on the status port
 */
export function useStoreHistories<Report = HistoryReport>(
  storeIds: readonly number[],
  lookbackMs: number,
  fixedRange?: { readonly fromMs: number; readonly toMs: number },
  path = 'history',
): Polled<readonly StoreHistory<Report>[]> {
  const requestKey =
    storeIds.length === 0 ? undefined : `${storeIds} ${lookbackMs} ${fixedRange?.fromMs} ${fixedRange?.toMs}`
  return usePolling(
    requestKey,
    (signal) => {
      const toMs = fixedRange?.toMs ?? Date.now()
      const query = fixedRange === undefined ? `from=${toMs - lookbackMs}` : `from=${fixedRange.fromMs}&to=${toMs}`
      return Promise.all(storeIds.map((storeId) => readHistory<Report>(storeId, `${path}?${query}`, signal)))
    },
    intervalMs,
  )
}

async function readHistory<Report>(storeId: number, path: string, signal: AbortSignal): Promise<StoreHistory<Report>> {
  try {
    const report = await readJson<Report>(`stores/${storeId}/${path}`, signal)
    return { storeId, report, error: undefined }
  } catch (error) {
    // The request was canceled.
    if (signal.aborted) throw error
    const reason = error instanceof Error ? error.message : String(error)
    return { storeId, report: undefined, error: reason }
  }
}
