import { KiB } from '@stratakv/core'

/** Two views of one whole buffer. */
export interface ByteSource {
  readonly bytes: Uint8Array
  readonly view: DataView
}

/** Up to this length, a loop is faster than creating the view that `set` needs. */
const maxLoopBytes = 64

/** A buffer that grows, and is reused by setting its `length`. Growing replaces `bytes` and `view`. */
export class ByteBuffer implements ByteSource {
  bytes = new Uint8Array(KiB(1))
  view = new DataView(this.bytes.buffer)
  length = 0

  /** Makes room for `count` bytes after `length`. */
  reserve(count: number): void {
    if (this.length + count <= this.bytes.length) return
    const bytes = new Uint8Array(Math.max(2 * this.bytes.length, this.length + count))
    bytes.set(this.bytes.subarray(0, this.length))
    this.bytes = bytes
    this.view = new DataView(bytes.buffer)
  }

  append(bytes: Uint8Array): void {
    this.reserve(bytes.length)
    this.bytes.set(bytes, this.length)
    this.length += bytes.length
  }

  appendRange(source: ByteSource, start: number, end: number): void {
    const count = end - start
    if (count > maxLoopBytes) {
      this.append(new Uint8Array(source.view.buffer, start, count))
      return
    }
    this.reserve(count)
    const { bytes, view, length } = this
    const sourceView = source.view
    let at = 0
    for (; at + 4 <= count; at += 4) view.setInt32(length + at, sourceView.getInt32(start + at, true), true)
    for (; at < count; at++) bytes[length + at] = source.bytes[start + at]!
    this.length = length + count
  }

  /** Replaces the contents. */
  setRange(source: ByteSource, start: number, end: number): void {
    this.length = 0
    this.appendRange(source, start, end)
  }

  /** Compares from the end, because adjacent keys usually share a prefix. The range must have at least four bytes. */
  equalsRange(source: ByteSource, start: number, end: number): boolean {
    const { view, length } = this
    if (end - start !== length) return false
    const other = source.view
    for (let at = length - 4; at > 0; at -= 4)
      if (view.getInt32(at, true) !== other.getInt32(start + at, true)) return false
    return view.getInt32(0, true) === other.getInt32(start, true)
  }

  /** Returns the contents in a new array. */
  copy(): Uint8Array {
    return this.bytes.slice(0, this.length)
  }
}

/** Like `compareBytes` on two ranges, without creating views of them. */
export function compareRanges(
  left: Uint8Array,
  leftStart: number,
  leftEnd: number,
  right: Uint8Array,
  rightStart: number,
  rightEnd: number,
): number {
  const count = Math.min(leftEnd - leftStart, rightEnd - rightStart)
  for (let at = 0; at < count; at++) {
    const difference = left[leftStart + at]! - right[rightStart + at]!
    if (difference !== 0) return difference
  }
  return leftEnd - leftStart - (rightEnd - rightStart)
}
