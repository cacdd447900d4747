import { bucketAt, type HeatmapModel } from './heatmap-model.ts'

/**
 * RGB color stops from no traffic to peak traffic. Lightness increases monotonically, so the colors are distinguishable
 * without color vision.
 */
export const palettes = {
  fire: {
    title: 'Fire',
    stops: [
      [9, 8, 18],
      [58, 18, 92],
      [142, 32, 98],
      [216, 72, 50],
      [248, 156, 28],
      [255, 243, 166],
    ],
  },
  sea: {
    title: 'Sea (colorblind-friendly)',
    stops: [
      [8, 12, 28],
      [24, 44, 104],
      [20, 98, 140],
      [30, 156, 140],
      [126, 208, 92],
      [250, 248, 160],
    ],
  },
} as const

export type PaletteName = keyof typeof palettes

/** Color 0 is transparent and means no data. Color 1 means no traffic. */
const maxColorIndex = 255
/** Range of the logarithmic scale, in powers of two. Traffic below 1/4096 of the peak gets the darkest shade. */
const logScaleRange = 12

/** Returns a palette's colors as little-endian RGBA pixels. Browsers only run on little-endian machines. */
export function paletteColors(name: PaletteName): Uint32Array {
  const { stops } = palettes[name]
  return Uint32Array.from({ length: maxColorIndex + 1 }, (_, color) => {
    if (color === 0) return 0
    const position = ((color - 1) / (maxColorIndex - 1)) * (stops.length - 1)
    const stop = Math.min(Math.floor(position), stops.length - 2)
    const [red, green, blue] = [0, 1, 2].map((channel) => {
      const [from, to] = [stops[stop]![channel]!, stops[stop + 1]![channel]!]
      return Math.round(from + (to - from) * (position - stop))
    })
    return ((255 << 24) | (blue! << 16) | (green! << 8) | red!) >>> 0
  })
}

/** Sentinel level for a cell without traffic. It is below all other levels except {@link noDataLevel}. */
const noTrafficLevel = -1e9
/** Sentinel level for a cell without data. */
const noDataLevel = Number.NEGATIVE_INFINITY

/** Returns a rate's position on the logarithmic scale: log2 of its ratio to the peak rate, so at most 0. */
export function levelOf(rate: number, maxRate: number): number {
  return rate <= 0 || maxRate <= 0 ? noTrafficLevel : Math.log2(rate / maxRate)
}

/**
 * Returns the color index of a level. The index never decreases as traffic increases.
 * @param brightness at 0, only the peak rate gets the lightest color; each increment halves the rate needed to get that
 * color
 */
export function colorIndex(level: number, brightness: number): number {
  if (level <= noTrafficLevel) return level === noDataLevel ? 0 : 1
  const position = 1 + (level + brightness) / logScaleRange
  // Clamp to at least color 2, so that any nonzero traffic is distinguishable from no traffic.
  return Math.max(2, Math.min(maxColorIndex, Math.round(1 + position * (maxColorIndex - 1))))
}

/** In pixels. */
export interface ImageSize {
  readonly width: number
  readonly height: number
}

/**
 * Returns the level of each heatmap pixel in row-major order. The time axis is linear regardless of column widths, and
 * all rows have the same height. A pixel that covers several cells takes their maximum, so that no hotspot is lost.
 */
export function pixelLevels(
  model: Pick<HeatmapModel, 'times' | 'columns' | 'rowSums' | 'maxRate'>,
  { width, height }: ImageSize,
): Float32Array {
  const scanlines = columnLevels(model, height)
  const columnCount = model.columns.length
  const columnRanges = Array.from({ length: width }, (_, x) => columnsAt(model.times, x / width, (x + 1) / width))
  const [firstColumns, lastColumns] = [0, 1].map((side) => Int32Array.from(columnRanges, (span) => span[side]!))
  const levels = new Float32Array(width * height)
  for (let y = 0; y < height; y++) {
    const scanlineOffset = y * columnCount
    for (let x = 0; x < width; x++) {
      let level = noDataLevel
      for (let column = firstColumns![x]!; column <= lastColumns![x]!; column++) {
        if (scanlines[scanlineOffset + column]! > level) level = scanlines[scanlineOffset + column]!
      }
      levels[y * width + x] = level
    }
  }
  return levels
}

/** Maps each pixel's level to its color. Times without data are transparent. */
export function colorize(
  levels: Float32Array,
  { palette, brightness }: { readonly palette: PaletteName; readonly brightness: number },
): Uint32Array<ArrayBuffer> {
  const colors = paletteColors(palette)
  const pixels = new Uint32Array(levels.length)
  for (let index = 0; index < levels.length; index++) pixels[index] = colors[colorIndex(levels[index]!, brightness)]!
  return pixels
}

/** Returns the level of each column in each pixel row: the maximum of the key ranges that the pixel row covers. */
function columnLevels(
  { columns, rowSums, maxRate }: Pick<HeatmapModel, 'columns' | 'rowSums' | 'maxRate'>,
  height: number,
): Float32Array {
  const firstRows = Int32Array.from({ length: height + 1 }, (_, y) => Math.floor((y * rowSums.length) / height))
  const scanlines = new Float32Array(height * columns.length).fill(noDataLevel)
  columns.forEach((column, index) => {
    if (column === undefined) return
    for (let y = 0; y < height; y++) {
      let row = firstRows[y]!
      let max = column[row]!
      while (++row < firstRows[y + 1]!) if (column[row]! > max) max = column[row]!
      scanlines[y * columns.length + index] = levelOf(max, maxRate)
    }
  })
  return scanlines
}

/**
 * Returns the first and last columns that overlap an interval of the time axis. `from` and `to` are fractions from 0 to
 * 1.
 */
function columnsAt(times: readonly number[], from: number, to: number): readonly [number, number] {
  const [start, end] = [times[0]!, times.at(-1)!]
  const first = bucketAt(times, start + from * (end - start))
  // A column that starts exactly at the end of the interval is excluded.
  return [first, Math.max(first, bucketAt(times, start + to * (end - start) - 1))]
}
