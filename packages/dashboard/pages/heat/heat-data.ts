import { useEffect, useState } from 'preact/hooks'
import { type Polled, readJson } from '../data/polled.ts'
import { type HeatAnswer, type HeatModel, heatModel } from './heat-model.ts'
import { type HeatView, heatPath } from './heat-view.ts'

/** A new column is added once per minute. */
const everyMs = 30_000

/** Polls the heatmap for a view. The previous heatmap stays visible while the next one loads. */
export function useHeat(view: HeatView): Polled<HeatModel> {
  const [polled, setPolled] = useState<Polled<HeatModel>>({ value: undefined, at: undefined, error: undefined })
  const { span, time, startKey, endKey, type } = view
  // `view` is a new object on every render; the dependency list has the parts that matter.
  useEffect(() => {
    const end = new AbortController()
    const ask = async () => {
      try {
        const answer = await readJson<HeatAnswer>(heatPath(view, Date.now()), end.signal)
        if (end.signal.aborted) return
        setPolled({ value: heatModel(answer), at: Date.now(), error: undefined })
      } catch (error) {
        if (end.signal.aborted) return
        setPolled((before) => ({ ...before, error: error instanceof Error ? error.message : String(error) }))
      }
    }
    void ask()
    // A fixed time range does not change, so it is not polled.
    const timer = time === undefined ? setInterval(() => document.hidden || void ask(), everyMs) : undefined
    return () => {
      end.abort()
      clearInterval(timer)
    }
  }, [span, time?.fromMs, time?.toMs, startKey, endKey, type])
  return polled
}
