import type { Tick } from './heatmap-ticks.ts'

/** Axis labels of the heatmap. Hidden from screen readers, which get the heatmap's `aria-label` instead. */
export function Axis({ ticks, side }: { readonly ticks: readonly Tick[]; readonly side: 'left' | 'bottom' }) {
  return (
    <div class={`heatmap-axis heatmap-${side}`} aria-hidden="true">
      {ticks.map(({ position, text }) => (
        <span
          key={position}
          class="heatmap-tick"
          title={text}
          style={{ [side === 'left' ? 'top' : 'left']: `${position * 100}%` }}
        >
          {text}
        </span>
      ))}
    </div>
  )
}
