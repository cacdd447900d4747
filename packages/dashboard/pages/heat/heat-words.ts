import { bytesText, countText } from '../ui/amount.ts'
import { type HeatModel, hottestRanges } from './heat-model.ts'
import { type TrafficType, trafficTypes } from './heat-view.ts'
import { borderText } from './region-key.ts'

export function amountText(type: TrafficType, amount: number): string {
  return trafficTypes[type].unit === 'bytes' ? bytesText(amount) : `${countText(amount)} keys`
}

export function rateText(type: TrafficType, rate: number): string {
  return `${amountText(type, rate)}/min`
}

/** Formats the start and end keys of a row. */
export function rowText({ keys }: Pick<HeatModel, 'keys'>, row: number): string {
  return `${borderText(keys[row]!)} … ${borderText(keys[row + 1]!, true)}`
}

/** Formats a time range in local time: `12-23 14:05 – 14:06`. */
export function timeText(fromMs: number, toMs: number): string {
  const [from, to] = [fromMs, toMs].map((ms) => {
    const date = new Date(ms)
    const two = (value: number) => `${value}`.padStart(2, '0')
    const seconds = toMs - fromMs < 60_000 ? `:${two(date.getSeconds())}` : ''
    return {
      day: `${two(date.getMonth() + 1)}-${two(date.getDate())}`,
      time: `${two(date.getHours())}:${two(date.getMinutes())}${seconds}`,
    }
  })
  return `${from!.day} ${from!.time} – ${from!.day === to!.day ? '' : `${to!.day} `}${to!.time}`
}

/** Describes the heatmap for screen readers. */
export function summary(model: HeatModel, type: TrafficType): string {
  const [hottest] = hottestRanges(model, 1)
  const time = timeText(model.times[0]!, model.times.at(-1)!)
  const what = `${trafficTypes[type].title} by key and time, ${time}, ${model.keys.length - 1} key ranges.`
  if (hottest === undefined) return `${what} There was no traffic.`
  const share = Math.round(hottest.share * 100)
  return `${what} The hottest range is ${rowText(model, hottest.row)} with ${share}% of all traffic.`
}
