// Maps each line of a bundle to its source line, so that profiles can show source locations. A full source map has an
// entry per token and takes about 100 ms and a lot of memory to load, which is too expensive for a running node.
import { join, relative, sep } from 'node:path'

const digits = new Map(
  [...'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'].map((digit, value) => [digit, value]),
)

/**
 * Builds the table: one JSON line with the source file names, then a little-endian uint32 per bundle line. The upper 16
 * bits are the source index and the lower 16 bits the line number. 0 means unknown.
 *
 * @param {string} mapText a version 3 source map
 * @param {string} directory the directory of the map, relative to the repository root
 */
export function buildLineTable(mapText, directory) {
  const { sources, mappings } = JSON.parse(mapText)
  const lines = mappings.split(';')
  const table = new Uint32Array(lines.length)
  // Every field except the column is a delta from the previous segment, even across lines.
  let [source, line] = [0, 0]
  for (const [bundleLine, segments] of lines.entries()) {
    for (const [segmentIndex, segment] of segments.split(',').entries()) {
      const [, sourceDelta, lineDelta] = decodeVlq(segment)
      if (sourceDelta === undefined) continue
      source += sourceDelta
      line += lineDelta
      // The first segment of a bundle line may just continue the previous line's mapping, so a second segment
      // overrides it.
      if (segmentIndex <= 1 && line < 0xffff) table[bundleLine] = source * 0x10000 + line + 1
    }
  }
  const names = sources.map((name) => relative('.', join(directory, name)).replaceAll(sep, '/'))
  return Buffer.concat([Buffer.from(`${JSON.stringify(names)}\n`), Buffer.from(table.buffer)])
}

/**
 * Decodes Base64 VLQ: five bits per digit, least significant first, plus a continuation bit. The lowest bit is the
 * sign.
 */
function decodeVlq(segment) {
  const numbers = []
  let [value, shift] = [0, 0]
  for (const digit of segment) {
    const bits = digits.get(digit)
    value += (bits & 31) << shift
    shift += 5
    if (bits & 32) continue
    numbers.push(value & 1 ? -(value >> 1) : value >> 1)
    value = 0
    shift = 0
  }
  return numbers
}
