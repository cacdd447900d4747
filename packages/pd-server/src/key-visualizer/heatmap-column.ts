import { decodeRate, encodeRate, trafficKindCount } from './traffic.ts'

const headerBytes = 24
const rowBytes = 2 * trafficKindCount

/** One heatmap column: the traffic of all rows in a time interval. Immutable. */
export class HeatmapColumn {
  /** The persisted encoding (`FORMAT.md`), which is also the in-memory representation: 8 bytes per row. */
  readonly bytes: Uint8Array
  /** Unix ms. */
  readonly startMs: number
  /** Unix ms, exclusive. */
  readonly endMs: number
  /** The row layout, as a version of `HeatmapBoundaries`. */
  readonly layoutVersion: number

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
    const view = viewOf(bytes)
    this.startMs = view.getFloat64(0, true)
    this.endMs = view.getFloat64(8, true)
    this.layoutVersion = view.getUint32(16, true)
  }

  /**
   * @param time Unix ms
   * @param version the row layout, as a version of `HeatmapBoundaries`
   * @param rates per-minute rates by row, for each of `trafficKinds`
   */
  static of(
    time: { readonly startMs: number; readonly endMs: number },
    version: number,
    rates: readonly Float64Array[],
  ): HeatmapColumn {
    const rowCount = rates[0]!.length
    const bytes = new Uint8Array(headerBytes + rowBytes * rowCount)
    const view = viewOf(bytes)
    view.setFloat64(0, time.startMs, true)
    view.setFloat64(8, time.endMs, true)
    view.setUint32(16, version, true)
    let offset = headerBytes
    for (const ratesByRow of rates) {
      for (const rate of ratesByRow) {
        view.setUint16(offset, encodeRate(rate), true)
        offset += 2
      }
    }
    return new HeatmapColumn(bytes)
  }

  get rowCount(): number {
    return (this.bytes.length - headerBytes) / rowBytes
  }

  /** Per-minute rates by row, for the given index into `trafficKinds`. */
  rates(kind: number): Float64Array<ArrayBuffer> {
    const { rowCount } = this
    const view = viewOf(this.bytes)
    const rates = new Float64Array(rowCount)
    const start = headerBytes + 2 * kind * rowCount
    for (let row = 0; row < rowCount; row++) rates[row] = decodeRate(view.getUint16(start + 2 * row, true))
    return rates
  }
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length)
}
