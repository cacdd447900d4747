import { type HeatModel, partAt } from './heat-model.ts'

/** Colours from no traffic to the most, each as red, green, blue. Each next one is lighter, so they can be told apart without seeing colours. */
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
    title: 'Sea (for colour-blind people)',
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

/** Colour 0 is transparent: nothing is known. Colour 1 stands for no traffic. */
const maxColour = 255
/** The scale is logarithmic over this many doublings. Less traffic than one part in 4096 of the most is as dark as none. */
const doublingCount = 12

/** The colours of a palette, as a picture has them in memory on a little-endian machine. Browsers run on no other. */
export function colours(name: PaletteName): Uint32Array {
  const { stops } = palettes[name]
  return Uint32Array.from({ length: maxColour + 1 }, (_, colour) => {
    if (colour === 0) return 0
    const place = ((colour - 1) / (maxColour - 1)) * (stops.length - 1)
    const stop = Math.min(Math.floor(place), stops.length - 2)
    const [red, green, blue] = [0, 1, 2].map((part) => {
      const [from, to] = [stops[stop]![part]!, stops[stop + 1]![part]!]
      return Math.round(from + (to - from) * (place - stop))
    })
    return ((255 << 24) | (blue! << 16) | (green! << 8) | red!) >>> 0
  })
}

/** Level of no traffic, below all others but {@link unknown}. */
const none = -1e9
/** Level of a time of which nothing is known. */
const unknown = Number.NEGATIVE_INFINITY

/** The place of a rate on the logarithmic scale: how many doublings it is above the most traffic of the map, so 0 or less. */
export function levelOf(rate: number, maxRate: number): number {
  return rate <= 0 || maxRate <= 0 ? none : Math.log2(rate / maxRate)
}

/**
 * The number of a level's colour. More traffic never has a lower one.
 * @param brightness 0: the most traffic has the lightest colour. With each further step, half as much has it
 */
export function colourOf(level: number, brightness: number): number {
  if (level <= none) return level === unknown ? 0 : 1
  const place = 1 + (level + brightness) / doublingCount
  // Any traffic at all can be told from none.
  return Math.max(2, Math.min(maxColour, Math.round(1 + place * (maxColour - 1))))
}

/** Pixels. */
export interface PictureSize {
  readonly width: number
  readonly height: number
}

/**
 * The level of each pixel of a heat map, line by line. Time runs evenly from left to right, whatever the width of the columns; all rows have the
 * same height. Where several cells share a pixel, it has the one with the most traffic, so that no hot range gets lost.
 */
export function pixelLevels(
  model: Pick<HeatModel, 'times' | 'columns' | 'rowSums' | 'maxRate'>,
  { width, height }: PictureSize,
): Float32Array {
  const lines = columnLevels(model, height)
  const columnCount = model.columns.length
  const spans = Array.from({ length: width }, (_, x) => columnsAt(model.times, x / width, (x + 1) / width))
  const [firsts, lasts] = [0, 1].map((side) => Int32Array.from(spans, (span) => span[side]!))
  const levels = new Float32Array(width * height)
  for (let y = 0; y < height; y++) {
    const line = y * columnCount
    for (let x = 0; x < width; x++) {
      let level = unknown
      for (let column = firsts![x]!; column <= lasts![x]!; column++) {
        if (lines[line + column]! > level) level = lines[line + column]!
      }
      levels[y * width + x] = level
    }
  }
  return levels
}

/** Gives each pixel its colour. Time of which nothing is known is transparent. */
export function painted(
  levels: Float32Array,
  { palette, brightness }: { readonly palette: PaletteName; readonly brightness: number },
): Uint32Array<ArrayBuffer> {
  const table = colours(palette)
  const pixels = new Uint32Array(levels.length)
  for (let at = 0; at < levels.length; at++) pixels[at] = table[colourOf(levels[at]!, brightness)]!
  return pixels
}

/** The level of each column in each line of pixels: that of the most traffic among the rows of this line. */
function columnLevels(
  { columns, rowSums, maxRate }: Pick<HeatModel, 'columns' | 'rowSums' | 'maxRate'>,
  height: number,
): Float32Array {
  const rows = Int32Array.from({ length: height + 1 }, (_, y) => Math.floor((y * rowSums.length) / height))
  const lines = new Float32Array(height * columns.length).fill(unknown)
  columns.forEach((column, index) => {
    if (column === undefined) return
    for (let y = 0; y < height; y++) {
      let row = rows[y]!
      let most = column[row]!
      while (++row < rows[y + 1]!) if (column[row]! > most) most = column[row]!
      lines[y * columns.length + index] = levelOf(most, maxRate)
    }
  })
  return lines
}

/** The first and the last column in a part of the time. @param from from 0 to 1 @param to from 0 to 1 */
function columnsAt(times: readonly number[], from: number, to: number): readonly [number, number] {
  const [start, end] = [times[0]!, times.at(-1)!]
  const first = partAt(times, start + from * (end - start))
  // A column that begins where the part ends is not in it.
  return [first, Math.max(first, partAt(times, start + to * (end - start) - 1))]
}
