import { formatBytes, formatCount } from '../ui/number-format.ts'
import { type HeatmapModel, hottestRanges } from './heatmap-model.ts'
import { type TrafficType, trafficTypes } from './heatmap-view.ts'
import { formatBoundary } from './region-key.ts'

export function formatAmount(type: TrafficType, amount: number): string {
  return trafficTypes[type].unit === 'bytes' ? formatBytes(amount) : `${formatCount(amount)} keys`
}

export function formatRate(type: TrafficType, rate: number): string {
  return `${formatAmount(type, rate)}/min`
}

/** Formats the start and end keys of a row. */
export function formatKeyRange({ keys }: Pick<HeatmapModel, 'keys'>, row: number): string {
  return `${formatBoundary(keys[row]!)} … ${formatBoundary(keys[row + 1]!, true)}`
}

/** Formats a time range in local time: `12-23 14:05 – 14:06`. */
export function formatTimeRange(fromMs: number, toMs: number): string {
  const [from, to] = [fromMs, toMs].map((ms) => {
    const date = new Date(ms)
    const pad2 = (value: number) => `${value}`.padStart(2, '0')
    const seconds = toMs - fromMs < 60_000 ? `:${pad2(date.getSeconds())}` : ''
    return {
      day: `${pad2(date.getMonth() + 1)}-${pad2(date.getDate())}`,
      time: `${pad2(date.getHours())}:${pad2(date.getMinutes())}${seconds}`,
    }
  })
  return `${from!.day} ${from!.time} – ${from!.day === to!.day ? '' : `${to!.day} `}${to!.time}`
}

/** Describes the heatmap for screen readers. */
export function describeHeatmap(model: HeatmapModel, type: TrafficType): string {
  const [hottest] = hottestRanges(model, 1)
  const time = formatTimeRange(model.times[0]!, model.times.at(-1)!)
  const description = `${trafficTypes[type].title} by key and time, ${time}, ${model.keys.length - 1} key ranges.`
  if (hottest === undefined) return `${description} There was no traffic.`
  const share = Math.round(hottest.share * 100)
  return `${description} The hottest range is ${formatKeyRange(model, hottest.row)} with ${share}% of all traffic.`
}
