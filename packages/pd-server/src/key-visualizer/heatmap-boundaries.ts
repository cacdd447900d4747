import { compareBytes } from '@stratakv/core'
import { assert, partitionPoint } from '@stratakv/core/internal'

/** The start key of a heatmap row, and the range of layout versions in which a row starts at that key. */
export interface HeatmapBoundary {
  readonly key: Uint8Array
  /** First version that contains the boundary. */
  readonly sinceVersion: number
  /** First later version that no longer contains it. */
  readonly untilVersion: number
}

/**
 * Sentinel `untilVersion` value for a boundary in the current layout: the largest value of the persisted 32-bit field.
 */
const openEnded = 0xffff_ffff

const boundaryHeaderBytes = 10

/**
 * The row start keys of all heatmap columns. Regions split and merge, so columns have different row layouts, but most
 * boundaries are long-lived. Each boundary is stored once, and a column refers to its layout by version.
 *
 * Every layout covers the whole key space. Versions start at 1.
 */
export class HeatmapBoundaries {
  /** Sorted by key. A boundary that was removed and added again has two entries. */
  #boundaries: readonly HeatmapBoundary[]
  #version: number

  constructor(
    boundaries: readonly HeatmapBoundary[] = [{ key: new Uint8Array(0), sinceVersion: 1, untilVersion: openEnded }],
    version = 1,
  ) {
    this.#boundaries = boundaries
    this.#version = version
  }

  /** Version of the current row layout. */
  get version(): number {
    return this.#version
  }

  get all(): readonly HeatmapBoundary[] {
    return this.#boundaries
  }

  get sizeBytes(): number {
    return this.#boundaries.reduce((sum, { key }) => sum + key.length + boundaryHeaderBytes, 0)
  }

  /** Returns the row start keys of the given layout version. */
  rowStartKeys(version: number): Uint8Array[] {
    return this.#boundaries.filter((boundary) => isInVersion(boundary, version)).map(({ key }) => key)
  }

  /**
   * Sets the current row layout, creating a new version if it has changed.
   * @param startKeys sorted; the first key is empty
   */
  update(startKeys: readonly Uint8Array[]): void {
    assert(startKeys[0]?.length === 0, 'the first row starts at the empty key')
    const version = this.#version + 1
    const next: HeatmapBoundary[] = []
    let isChanged = false
    let index = 0
    const add = (key: Uint8Array) => {
      next.push({ key, sinceVersion: version, untilVersion: openEnded })
      isChanged = true
    }

    for (const boundary of this.#boundaries) {
      // An unchanged key is usually the same object as in the previous layout, which avoids a byte comparison.
      if (boundary.key === startKeys[index] && boundary.untilVersion === openEnded) {
        next.push(boundary)
        index++
        continue
      }
      while (index < startKeys.length && compareBytes(startKeys[index]!, boundary.key) < 0) add(startKeys[index++]!)
      if (boundary.untilVersion !== openEnded) next.push(boundary)
      else if (index < startKeys.length && compareBytes(startKeys[index]!, boundary.key) === 0) {
        next.push(boundary)
        index++
      } else {
        next.push({ ...boundary, untilVersion: version })
        isChanged = true
      }
    }
    while (index < startKeys.length) add(startKeys[index++]!)

    if (!isChanged) return
    this.#boundaries = next
    this.#version = version
  }

  /**
   * Drops boundaries that are in neither the current layout nor any of `versions`.
   * @param versions in ascending order
   */
  retainVersions(versions: readonly number[]): void {
    this.#boundaries = this.#boundaries.filter(
      (boundary) => boundary.untilVersion === openEnded || isInAnyVersion(boundary, versions),
    )
  }

  /** Encodes the boundaries in the persisted format (see `FORMAT.md`). */
  encode(): Uint8Array {
    const bytes = new Uint8Array(4 + this.sizeBytes)
    const view = new DataView(bytes.buffer)
    view.setUint32(0, this.#version, true)
    let offset = 4
    for (const { key, sinceVersion, untilVersion } of this.#boundaries) {
      view.setUint32(offset, sinceVersion, true)
      view.setUint32(offset + 4, untilVersion, true)
      view.setUint16(offset + 8, key.length, true)
      bytes.set(key, offset + boundaryHeaderBytes)
      offset += boundaryHeaderBytes + key.length
    }
    return bytes
  }

  static decode(bytes: Uint8Array): HeatmapBoundaries {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    const boundaries: HeatmapBoundary[] = []
    for (let offset = 4; offset < bytes.length;) {
      const end = offset + boundaryHeaderBytes + view.getUint16(offset + 8, true)
      const key = new Uint8Array(bytes.subarray(offset + boundaryHeaderBytes, end))
      boundaries.push({
        key,
        sinceVersion: view.getUint32(offset, true),
        untilVersion: view.getUint32(offset + 4, true),
      })
      offset = end
    }
    return new HeatmapBoundaries(boundaries, view.getUint32(0, true))
  }
}

export function isInVersion({ sinceVersion, untilVersion }: HeatmapBoundary, version: number): boolean {
  return sinceVersion <= version && version < untilVersion
}

/** Returns true if the boundary is in any of `versions`, which must be in ascending order. */
export function isInAnyVersion({ sinceVersion, untilVersion }: HeatmapBoundary, versions: readonly number[]): boolean {
  const first = partitionPoint(versions.length, (index) => versions[index]! < sinceVersion)
  return first < versions.length && versions[first]! < untilVersion
}
