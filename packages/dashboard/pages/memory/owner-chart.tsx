import { useMemo } from 'preact/hooks'
import type uPlot from 'uplot'
import { axisStyle, cssColor, Plot, type PlotOptions, timeAxis, timeScale, zeroBasedScale } from '../charts/plot.tsx'
import { updateUrl } from '../shell/url-state.ts'
import { formatBytes } from '../ui/number-format.ts'
import { groupOf, ownerGroups } from './memory-owners.ts'
import type { MemorySample } from './memory-samples.ts'

const mebibyte = 2 ** 20

interface OwnerChartProps {
  readonly samples: readonly MemorySample[]
  readonly selected: MemorySample
}

/** A stacked area chart of the owner groups. A click selects a time, and a drag selects a time range. */
export function OwnerChart({ samples, selected }: OwnerChartProps) {
  const stacked = useMemo(() => stackGroups(samples), [samples])
  const data = useMemo((): uPlot.AlignedData => {
    const marker = samples.map((sample) => (sample === selected ? sample.totalBytes : null))
    return [samples.map(({ timeMs }) => timeMs), ...stacked, marker]
  }, [samples, selected])
  return (
    <figure class="time-series">
      <ul class="chart-legend">
        {ownerGroups.map(({ title, color }) => (
          <li key={title}>
            <i class="owner-color" style={{ background: color }} />
            {title}
          </li>
        ))}
      </ul>
      <Plot
        class="owner-chart"
        label="Resident memory by owner over time"
        options={options}
        data={data}
        onSelectTime={(at) => updateUrl({ at })}
        onSelectRange={(from, to) => updateUrl({ from, to })}
      />
    </figure>
  )
}

/** Returns the top edge of each group's band. Each area is filled down to the axis, so the tallest comes first. */
function stackGroups(samples: readonly MemorySample[]): (number | null)[][] {
  const edges = ownerGroups.map(() => samples.map(({ owners }): number | null => (owners.length === 0 ? null : 0)))
  for (const [index, { owners }] of samples.entries())
    for (const { owner, bytes } of owners)
      for (const edge of edges.slice(ownerGroups.indexOf(groupOf(owner)))) edge[index]! += bytes
  return edges.reverse()
}

const options: PlotOptions = {
  cursor: { y: false, points: { show: false } },
  padding: [12, 32, 0, 0],
  scales: { x: timeScale, y: zeroBasedScale },
  axes: [
    { ...timeAxis, space: 80 },
    {
      ...axisStyle,
      size: 70,
      incrs: Array.from({ length: 22 }, (_, power) => mebibyte * 2 ** power),
      values: (_, ticks) => ticks.map((tick) => formatBytes(tick)),
    },
  ],
  series: [
    {},
    ...[...ownerGroups].reverse().map(({ color }) => ({ fill: cssColor(color), width: 0, points: { show: false } })),
    { stroke: cssColor('var(--text)'), points: { show: true, size: 9, fill: cssColor('var(--text)') } },
  ],
  hooks: { draw: [drawSelectedTime] },
}

/** Draws a vertical line through the only point of the last series. */
function drawSelectedTime(chart: uPlot): void {
  const { ctx, bbox, data } = chart
  const timeMs = data[0][data.at(-1)!.findIndex((value) => value !== null)]!
  ctx.fillStyle = cssColor('var(--text)')(chart)
  ctx.fillRect(chart.valToPos(timeMs, 'x', true) - devicePixelRatio, bbox.top, 2 * devicePixelRatio, bbox.height)
}
