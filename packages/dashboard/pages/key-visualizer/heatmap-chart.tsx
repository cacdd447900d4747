import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { updateUrl } from '../shell/url-state.ts'
import { Axis } from './heatmap-axes.tsx'
import { describeHeatmap, formatKeyRange, formatRate, formatTimeRange } from './heatmap-format.ts'
import { colorize, pixelLevels } from './heatmap-image.ts'
import { bucketAt, type HeatmapCell, type HeatmapModel } from './heatmap-model.ts'
import {
  cellAt,
  type HeatmapRect,
  type HeatmapSelection,
  moveCursor,
  rangeOf,
  rectOf,
  selectionAround,
} from './heatmap-selection.ts'
import { keyTicks, timeTicks } from './heatmap-ticks.ts'
import type { HeatmapView } from './heatmap-view.ts'
import { MarginalHistogram } from './marginal-histogram.tsx'

interface HeatmapChartProps {
  readonly model: HeatmapModel
  readonly view: HeatmapView
}

/** A drag of at most this many pixels counts as a click. */
const maxClickPixels = 4

const arrowKeyDeltas: Readonly<Record<string, readonly [right: number, down: number]>> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
}

/**
 * The heatmap with its axes. Dragging zooms in and clicking selects a cell. Arrow keys, Enter, Space and Esc are the
 * keyboard equivalents.
 */
export function HeatmapChart({ model, view }: HeatmapChartProps) {
  const { canvas, size } = useCanvas(model, view)
  const [selection, setSelection] = useState<HeatmapSelection>()
  const [dragStart, setDragStart] = useState<{ readonly x: number; readonly y: number }>()
  const description = useMemo(() => describeHeatmap(model, view.type), [model, view.type])
  // Decode the keys once, not on every mouse move.
  const maxTickCount = Math.max(1, Math.floor(size.height / 24))
  const ticks = useMemo(() => keyTicks(model.keys, view.separator, maxTickCount), [model, view.separator, maxTickCount])
  const selected = view.cell && {
    column: bucketAt(model.times, view.cell.timeMs),
    row: bucketAt(model.keys, view.cell.key),
  }

  const select = ({ column, row }: HeatmapCell) => updateUrl({ at: model.times[column]!, key: model.keys[row]! })
  const zoom = (area: HeatmapSelection) => {
    const { fromMs, toMs, startKey, endKey } = rangeOf(model, area)
    setSelection(undefined)
    updateUrl({ from: fromMs, to: toMs, k0: startKey || undefined, k1: endKey || undefined })
  }
  const cellOf = (event: PointerEvent) => {
    const { left, top, width, height } = canvas.current!.getBoundingClientRect()
    return cellAt(model, (event.clientX - left) / width, (event.clientY - top) / height)
  }
  const onPointerDown = (event: PointerEvent) => {
    if (event.button !== 0) return
    canvas.current!.setPointerCapture(event.pointerId)
    const cell = cellOf(event)
    setDragStart({ x: event.clientX, y: event.clientY })
    setSelection({ anchor: cell, cursor: cell })
  }
  const onPointerMove = (event: PointerEvent) => {
    const cursor = cellOf(event)
    setSelection((previous) => ({ anchor: dragStart === undefined ? cursor : (previous?.anchor ?? cursor), cursor }))
  }
  const onPointerUp = (event: PointerEvent) => {
    if (dragStart === undefined || selection === undefined) return
    const distance = Math.hypot(event.clientX - dragStart.x, event.clientY - dragStart.y)
    setDragStart(undefined)
    if (distance <= maxClickPixels) select(selection.cursor)
    else zoom(selection)
  }
  const clearSelection = () => {
    setDragStart(undefined)
    setSelection(undefined)
  }
  const onKeyDown = (event: KeyboardEvent) => {
    const cursor = selection?.cursor ?? selected ?? { column: model.times.length - 2, row: 0 }
    const delta = arrowKeyDeltas[event.key]
    if (delta !== undefined) {
      const next = selection === undefined ? cursor : moveCursor(model, cursor, ...delta)
      setSelection({ anchor: event.shiftKey ? (selection?.anchor ?? cursor) : next, cursor: next })
    } else if (event.key === 'Enter') {
      const isArea =
        selection !== undefined && (selection.anchor.column !== cursor.column || selection.anchor.row !== cursor.row)
      zoom(isArea ? selection : selectionAround(model, cursor))
    } else if (event.key === ' ') select(cursor)
    else if (event.key === 'Escape') {
      if (selection !== undefined) setSelection(undefined)
      else if (selected !== undefined) updateUrl({ at: undefined, key: undefined })
      else updateUrl(resetZoom)
    } else return
    event.preventDefault()
  }

  const cursor = selection?.cursor
  const [start, end] = [model.times[0]!, model.times.at(-1)!]
  return (
    <div class="heatmap">
      <Axis side="left" ticks={ticks} />
      <div class="heatmap-field">
        <canvas
          ref={canvas}
          role="img"
          aria-label={description}
          aria-describedby="heatmap-keys"
          tabIndex={0}
          onPointerDown={onPointerDown}
          onPointerMove={onPointerMove}
          onPointerUp={onPointerUp}
          onPointerCancel={clearSelection}
          onPointerLeave={() => dragStart === undefined && clearSelection()}
          onKeyDown={onKeyDown}
          onBlur={clearSelection}
        />
        {selected !== undefined && (
          <Highlight name="pinned" rect={rectOf(model, { anchor: selected, cursor: selected })} />
        )}
        {selection !== undefined && <Highlight name="selected" rect={rectOf(model, selection)} />}
        {cursor !== undefined && <Tooltip model={model} view={view} cell={cursor} />}
      </div>
      <MarginalHistogram axis="rows" model={model} />
      <MarginalHistogram axis="columns" model={model} />
      <Axis
        side="bottom"
        ticks={timeTicks(start, end, Math.max(1, Math.floor(size.width / 64)), new Date(end).getTimezoneOffset())}
      />
    </div>
  )
}

/** URL changes that reset the view to all keys and the latest time range. */
export const resetZoom = { from: undefined, to: undefined, k0: undefined, k1: undefined }

/** Redraws the heatmap whenever its data, colors or on-screen size change. */
function useCanvas(model: HeatmapModel, { palette, brightness }: HeatmapView) {
  const canvas = useRef<HTMLCanvasElement>(null)
  const [size, setSize] = useState({ width: 0, height: 0 })
  useLayoutEffect(() => {
    const resizeObserver = new ResizeObserver(([entry]) => {
      const { width, height } = entry!.contentRect
      setSize({ width: Math.round(width), height: Math.round(height) })
    })
    resizeObserver.observe(canvas.current!)
    return () => resizeObserver.disconnect()
  }, [])
  const scale = Math.min(devicePixelRatio, 2)
  const [width, height] = [Math.round(size.width * scale), Math.round(size.height * scale)]
  // The pixels' intensity levels do not depend on the palette or brightness, so changing those does not recompute them.
  const levels = useMemo(() => pixelLevels(model, { width, height }), [model, width, height])
  useLayoutEffect(() => {
    if (levels.length === 0) return
    const start = performance.now()
    const pixels = colorize(levels, { palette, brightness })
    const target = canvas.current!
    target.width = width
    target.height = height
    target.getContext('2d')!.putImageData(new ImageData(new Uint8ClampedArray(pixels.buffer), width, height), 0, 0)
    performance.measure('heatmap-image', { start })
  }, [levels, palette, brightness, width, height])
  return { canvas, size }
}

function Highlight({ name, rect }: { readonly name: string; readonly rect: HeatmapRect }) {
  const percent = (fraction: number) => `${fraction * 100}%`
  const { left, top, width, height } = rect
  return (
    <div
      class={`heatmap-mark heatmap-${name}`}
      style={{ left: percent(left), top: percent(top), width: percent(width), height: percent(height) }}
    />
  )
}

/** Describes the cell under the pointer or keyboard cursor. */
function Tooltip({ model, view, cell }: HeatmapChartProps & { readonly cell: HeatmapCell }) {
  const { left, top, width } = rectOf(model, { anchor: cell, cursor: cell })
  const rate = model.columns[cell.column]?.[cell.row]
  const side = left > 0.5 ? { right: `${(1 - left) * 100}%` } : { left: `${(left + width) * 100}%` }
  return (
    <div
      class="heatmap-tip"
      role="status"
      style={{ ...side, ...(top > 0.5 ? { bottom: `${(1 - top) * 100}%` } : { top: `${top * 100}%` }) }}
    >
      <strong>{rate === undefined ? 'No data' : formatRate(view.type, rate)}</strong>
      <span>{formatKeyRange(model, cell.row)}</span>
      <span>{formatTimeRange(model.times[cell.column]!, model.times[cell.column + 1]!)}</span>
    </div>
  )
}
