import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { changeAddress } from '../shell/address.ts'
import { Axis } from './heat-axes.tsx'
import { type HeatCell, type HeatModel, partAt } from './heat-model.ts'
import { painted, pixelLevels } from './heat-picture.ts'
import { around, cellAt, type HeatPlace, type HeatSelection, moved, placeOf, rangeOf } from './heat-selection.ts'
import { keyTicks, timeTicks } from './heat-ticks.ts'
import type { HeatView } from './heat-view.ts'
import { rateText, rowText, summary, timeText } from './heat-words.ts'
import { rowPoints, SumProfile, timePoints } from './sum-profile.tsx'

interface HeatChartProps {
  readonly model: HeatModel
  readonly view: HeatView
}

/** A drag shorter than this many pixels counts as a click. */
const maxClickPixels = 4

const arrows: Readonly<Record<string, readonly [right: number, down: number]>> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
}

/**
 * The heatmap with its axes. Dragging zooms in and clicking selects a cell. Arrow keys, Enter, Space and Esc are the
 * keyboard equivalents.
 */
export function HeatChart({ model, view }: HeatChartProps) {
  const { canvas, size } = useCanvas(model, view)
  const [selection, setSelection] = useState<HeatSelection>()
  const [pressed, setPressed] = useState<{ readonly x: number; readonly y: number }>()
  const text = useMemo(() => summary(model, view.type), [model, view.type])
  const [rows, columns] = useMemo(() => [rowPoints(model), timePoints(model)], [model])
  // Decode the keys once, not on every mouse move.
  const maxTickCount = Math.max(1, Math.floor(size.height / 24))
  const ticks = useMemo(() => keyTicks(model.keys, view.separator, maxTickCount), [model, view.separator, maxTickCount])
  const chosen = view.cell && {
    column: partAt(model.times, view.cell.timeMs),
    row: partAt(model.keys, view.cell.key),
  }

  const choose = ({ column, row }: HeatCell) => changeAddress({ at: model.times[column]!, key: model.keys[row]! })
  const zoom = (to: HeatSelection) => {
    const { fromMs, toMs, startKey, endKey } = rangeOf(model, to)
    setSelection(undefined)
    changeAddress({ from: fromMs, to: toMs, k0: startKey || undefined, k1: endKey || undefined })
  }
  const cellOf = (event: PointerEvent) => {
    const { left, top, width, height } = canvas.current!.getBoundingClientRect()
    return cellAt(model, (event.clientX - left) / width, (event.clientY - top) / height)
  }
  const press = (event: PointerEvent) => {
    if (event.button !== 0) return
    canvas.current!.setPointerCapture(event.pointerId)
    const cell = cellOf(event)
    setPressed({ x: event.clientX, y: event.clientY })
    setSelection({ anchor: cell, cursor: cell })
  }
  const move = (event: PointerEvent) => {
    const cursor = cellOf(event)
    setSelection((before) => ({ anchor: pressed === undefined ? cursor : (before?.anchor ?? cursor), cursor }))
  }
  const release = (event: PointerEvent) => {
    if (pressed === undefined || selection === undefined) return
    const distance = Math.hypot(event.clientX - pressed.x, event.clientY - pressed.y)
    setPressed(undefined)
    if (distance <= maxClickPixels) choose(selection.cursor)
    else zoom(selection)
  }
  const leave = () => {
    setPressed(undefined)
    setSelection(undefined)
  }
  const steer = (event: KeyboardEvent) => {
    const cursor = selection?.cursor ?? chosen ?? { column: model.times.length - 2, row: 0 }
    const arrow = arrows[event.key]
    if (arrow !== undefined) {
      const next = selection === undefined ? cursor : moved(model, cursor, ...arrow)
      setSelection({ anchor: event.shiftKey ? (selection?.anchor ?? cursor) : next, cursor: next })
    } else if (event.key === 'Enter') {
      const isArea =
        selection !== undefined && (selection.anchor.column !== cursor.column || selection.anchor.row !== cursor.row)
      zoom(isArea ? selection : around(model, cursor))
    } else if (event.key === ' ') choose(cursor)
    else if (event.key === 'Escape') {
      if (selection !== undefined) setSelection(undefined)
      else if (chosen !== undefined) changeAddress({ at: undefined, key: undefined })
      else changeAddress(wholeMap)
    } else return
    event.preventDefault()
  }

  const cursor = selection?.cursor
  const [start, end] = [model.times[0]!, model.times.at(-1)!]
  return (
    <div class="heat">
      <Axis side="left" ticks={ticks} />
      <div class="heat-field">
        <canvas
          ref={canvas}
          role="img"
          aria-label={text}
          aria-describedby="heat-keys"
          tabIndex={0}
          onPointerDown={press}
          onPointerMove={move}
          onPointerUp={release}
          onPointerCancel={leave}
          onPointerLeave={() => pressed === undefined && leave()}
          onKeyDown={steer}
          onBlur={leave}
        />
        {chosen !== undefined && <Mark name="chosen" place={placeOf(model, { anchor: chosen, cursor: chosen })} />}
        {selection !== undefined && <Mark name="selected" place={placeOf(model, selection)} />}
        {cursor !== undefined && <Tip model={model} view={view} cell={cursor} />}
      </div>
      <SumProfile of="rows" points={rows} />
      <SumProfile of="columns" points={columns} />
      <Axis
        side="bottom"
        ticks={timeTicks(start, end, Math.max(1, Math.floor(size.width / 64)), new Date(end).getTimezoneOffset())}
      />
    </div>
  )
}

/** URL changes that reset the view to all keys and the latest time range. */
export const wholeMap = { from: undefined, to: undefined, k0: undefined, k1: undefined }

/** Redraws the heatmap whenever its data, colors or on-screen size change. */
function useCanvas(model: HeatModel, { palette, brightness }: HeatView) {
  const canvas = useRef<HTMLCanvasElement>(null)
  const [size, setSize] = useState({ width: 0, height: 0 })
  useLayoutEffect(() => {
    const watch = new ResizeObserver(([entry]) => {
      const { width, height } = entry!.contentRect
      setSize({ width: Math.round(width), height: Math.round(height) })
    })
    watch.observe(canvas.current!)
    return () => watch.disconnect()
  }, [])
  const scale = Math.min(devicePixelRatio, 2)
  const [width, height] = [Math.round(size.width * scale), Math.round(size.height * scale)]
  // A color change does not need to recompute the levels.
  const levels = useMemo(() => pixelLevels(model, { width, height }), [model, width, height])
  useLayoutEffect(() => {
    if (levels.length === 0) return
    const start = performance.now()
    const pixels = painted(levels, { palette, brightness })
    const target = canvas.current!
    target.width = width
    target.height = height
    target.getContext('2d')!.putImageData(new ImageData(new Uint8ClampedArray(pixels.buffer), width, height), 0, 0)
    performance.measure('heat-picture', { start })
  }, [levels, palette, brightness, width, height])
  return { canvas, size }
}

function Mark({ name, place }: { readonly name: string; readonly place: HeatPlace }) {
  const percent = (part: number) => `${part * 100}%`
  const { left, top, width, height } = place
  return (
    <div
      class={`heat-mark heat-${name}`}
      style={{ left: percent(left), top: percent(top), width: percent(width), height: percent(height) }}
    />
  )
}

/** Describes the cell under the pointer or keyboard cursor. */
function Tip({ model, view, cell }: HeatChartProps & { readonly cell: HeatCell }) {
  const { left, top, width } = placeOf(model, { anchor: cell, cursor: cell })
  const rate = model.columns[cell.column]?.[cell.row]
  const side = left > 0.5 ? { right: `${(1 - left) * 100}%` } : { left: `${(left + width) * 100}%` }
  return (
    <div
      class="heat-tip"
      role="status"
      style={{ ...side, ...(top > 0.5 ? { bottom: `${(1 - top) * 100}%` } : { top: `${top * 100}%` }) }}
    >
      <strong>{rate === undefined ? 'No data' : rateText(view.type, rate)}</strong>
      <span>{rowText(model, cell.row)}</span>
      <span>{timeText(model.times[cell.column]!, model.times[cell.column + 1]!)}</span>
    </div>
  )
}
