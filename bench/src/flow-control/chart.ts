import { scaleLinear, scaleLog } from 'd3-scale'
import { area, line } from 'd3-shape'

/** The time series of one variant. Each array has one value per second. */
export type ChartedVariant<Series extends string> = { readonly name: string } & Readonly<
  Record<Series, readonly number[]>
>

const plotWidth = 644
const panelHeight = 84
const gap = { x: 28, y: 46 }
const margin = { left: 52, top: 62, right: 12, bottom: 40 }

export interface ChartRow<Series extends string> {
  readonly title: string
  readonly series: Series
  readonly isLogarithmic?: true
}

const style = `
    text { font: 12px system-ui, -apple-system, "Segoe UI", Roboto, Arial, sans-serif; fill: #4a5565; }
    .side { font-weight: 600; font-size: 13px; fill: #18202c; }
    .number { font-size: 11px; text-anchor: end; }
    .second { font-size: 11px; text-anchor: middle; }
    .page { fill: #ffffff; }
    .grid { stroke: #d5dbe3; }
    .line { fill: none; stroke: #2563d9; stroke-width: 1.25; }
    .area { fill: #2563d9; fill-opacity: 0.15; }
    @media (prefers-color-scheme: dark) {
      text { fill: #b6c0ce; }
      .side { fill: #eff3f8; }
      .page { fill: #0f141b; }
      .grid { stroke: #333d4b; }
      .line { stroke: #6fa1ff; }
      .area { fill: #6fa1ff; }
    }
  `

/**
 * Draws per-second charts as an SVG image, with one column per variant and one row per metric. All panels of a row have
 * the same scale.
 */
export function drawChart<Series extends string>(
  title: string,
  rows: readonly ChartRow<Series>[],
  variants: readonly ChartedVariant<Series>[],
  caption = 'Seconds',
): string {
  const panel = panelSize(variants.length)
  const width = margin.left + variants.length * (panel.width + gap.x) - gap.x + margin.right
  const height = margin.top + rows.length * (panel.height + gap.y) - gap.y + margin.bottom
  const columns = variants.map(({ name }, column) => {
    const x = margin.left + column * (panel.width + gap.x)
    return `<text class="side" x="${x}" y="22">${name}</text>`
  })
  const panels = rows.map((row, rowIndex) => drawRow(row, variants, margin.top + rowIndex * (panel.height + gap.y)))
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img" aria-labelledby="title">
  <title id="title">${title}</title>
  <style>${style}</style>
  <rect class="page" width="${width}" height="${height}"/>
  ${[...columns, ...panels].join('\n  ')}
  <text x="${margin.left}" y="${height - 8}">${caption}</text>
</svg>
`
}

const panelSize = (columnCount: number) => ({ width: (plotWidth + gap.x) / columnCount - gap.x, height: panelHeight })

function drawRow<Series extends string>(
  { title, series, isLogarithmic }: ChartRow<Series>,
  variants: readonly ChartedVariant<Series>[],
  top: number,
): string {
  const panel = panelSize(variants.length)
  const largest = Math.max(4, ...variants.flatMap((variant) => variant[series]))
  const y = isLogarithmic
    ? scaleLog([1, Math.max(10, largest)], [panel.height, 0]).nice()
    : scaleLinear([0, largest], [panel.height, 0]).nice(4)
  const ticks = isLogarithmic ? y.ticks().filter((tick) => Number.isInteger(Math.log10(tick))) : y.ticks(4)
  const panels = variants.map((variant, column) => {
    const values = variant[series]
    const x = scaleLinear([0, values.length], [0, panel.width])
    // A second in which all writes were rejected has no p99.
    const isDrawn = (value: number) => !isLogarithmic || value > 0
    const height = (value: number) => y(isLogarithmic ? Math.max(1, value) : value)
    const curve = line<number>()
      .defined(isDrawn)
      .x((_, second) => x(second))
      .y(height)
      .digits(1)
    const filledArea = area<number>()
      .defined(isDrawn)
      .x((_, second) => x(second))
      .y0(panel.height)
      .y1(height)
      .digits(1)
    return [
      `<g transform="translate(${margin.left + column * (panel.width + gap.x)} ${top})">`,
      ...ticks.map((tick) => `<path class="grid" d="M0 ${y(tick).toFixed(1)}H${panel.width}"/>`),
      ...(column > 0
        ? []
        : ticks.map(
            (tick) => `<text class="number" x="-6" y="${(y(tick) + 4).toFixed(1)}">${shortNumber(tick)}</text>`,
          )),
      ...x
        .ticks(Math.floor(panel.width / 50))
        .map((second) => `<text class="second" x="${x(second).toFixed(1)}" y="${panel.height + 14}">${second}</text>`),
      `<path class="area" d="${filledArea(values) ?? ''}"/>`,
      `<path class="line" d="${curve(values) ?? ''}"/>`,
      '</g>',
    ].join('')
  })
  return `<text x="${margin.left}" y="${top - 10}">${title}</text>${panels.join('\n  ')}`
}

function shortNumber(value: number): string {
  return value < 1000 ? `${value}` : `${value / 1000}k`
}
