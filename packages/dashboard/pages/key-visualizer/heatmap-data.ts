import { useEffect, useState } from 'preact/hooks'
import { type Polled, readJson } from '../data/polled.ts'
import { type HeatmapModel, type HeatmapResponse, toHeatmapModel } from './heatmap-model.ts'
import { type HeatmapView, heatmapPath } from './heatmap-view.ts'

/** Poll interval. PD adds a heatmap column once per minute. */
const pollIntervalMs = 30_000

/** Polls the heatmap for a view. The previous heatmap stays visible while the next one loads. */
export function useHeatmap(view: HeatmapView): Polled<HeatmapModel> {
  const [polled, setPolled] = useState<Polled<HeatmapModel>>({
    value: undefined,
    receivedAtMs: undefined,
    error: undefined,
  })
  const { span, time, startKey, endKey, type } = view
  // `view` is a new object on every render, so the dependency list names the fields that affect the request.
  useEffect(() => {
    const abortController = new AbortController()
    const poll = async () => {
      try {
        const response = await readJson<HeatmapResponse>(heatmapPath(view, Date.now()), abortController.signal)
        if (abortController.signal.aborted) return
        setPolled({ value: toHeatmapModel(response), receivedAtMs: Date.now(), error: undefined })
      } catch (error) {
        if (abortController.signal.aborted) return
        setPolled((previous) => ({ ...previous, error: error instanceof Error ? error.message : String(error) }))
      }
    }
    void poll()
    // A fixed time range does not change, so it is not polled.
    const timer = time === undefined ? setInterval(() => document.hidden || void poll(), pollIntervalMs) : undefined
    return () => {
      abortController.abort()
      clearInterval(timer)
    }
  }, [span, time?.fromMs, time?.toMs, startKey, endKey, type])
  return polled
}
