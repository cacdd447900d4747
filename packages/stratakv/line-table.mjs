// The sources of a bundle, line by line. A source map says the same about every word, and reading one takes a tenth of a second and much memory:
// too much for a running node, whose profiles shall name the sources.
import { join, relative } from 'node:path'

const digits = new Map(
  [...'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'].map((digit, value) => [digit, value]),
)

/**
 * A line of JSON with the names of the sources, and then four bytes for each line of the bundle: the number of the source in the upper half, and
 * the line there in the lower one, both little-endian. 0: nothing is known.
 *
 * @param {string} mapText a source map of version 3
 * @param {string} directory of the map, relative to the root of the repository
 */
export function lineTable(mapText, directory) {
  const { sources, mappings } = JSON.parse(mapText)
  const lines = mappings.split(';')
  const table = new Uint32Array(lines.length)
  // Every number but the column is relative to the one before, also across lines.
  let [source, line] = [0, 0]
  for (const [at, segments] of lines.entries()) {
    for (const [order, segment] of segments.split(',').entries()) {
      const [, sourceStep, lineStep] = numbersOf(segment)
      if (sourceStep === undefined) continue
      source += sourceStep
      line += lineStep
      // The first one can be left over from the line before.
      if (order <= 1 && line < 0xffff) table[at] = source * 0x10000 + line + 1
    }
  }
  const names = sources.map((name) => relative('.', join(directory, name)))
  return Buffer.concat([Buffer.from(`${JSON.stringify(names)}\n`), Buffer.from(table.buffer)])
}

/** Base 64 VLQ: five bits a digit, the lowest first; the sixth says that more follow, and the lowest of all is the sign. */
function numbersOf(segment) {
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
