import { CompressedBlockError, type Compressor } from '@stratakv/core'
import { assert, checkArgument, checkBytes, is } from '@stratakv/core/internal'
import {
  assertAcceleration,
  checkPlausibleLength,
  lz4CompressBound,
  lz4LastLiterals,
  lz4LastMatchStart,
  lz4LengthMask,
  maxLz4Distance,
  minLz4MatchBytes,
} from '../lz4-block.ts'

/** Log2 of the hash table size. Must match assembly/layout.ts, or the output would differ from the WASM kernel's. */
const tableBits = 12

/**
 * Creates the reference LZ4 compressor, in plain TypeScript without WebAssembly. It holds a 16 KiB table, so create one
 * and reuse it.
 */
export function createReferenceCompressor(): Compressor {
  const table = new Int32Array(1 << tableBits)
  // Virtual position of the next call's first input byte. Positions keep increasing across calls, so that the table
  // need not be cleared; see assembly/lz4.ts.
  let basePosition = maxLz4Distance + 1

  const compressInto = (data: Uint8Array, target: Uint8Array, offset: number, acceleration: number): number => {
    const end = data.length
    let to = offset
    let anchor = 0
    if (end > lz4LastMatchStart) {
      if (basePosition > 0x7fffffff - end - maxLz4Distance) {
        table.fill(0)
        basePosition = maxLz4Distance + 1
      }
      const bias = basePosition
      basePosition += end + maxLz4Distance
      const searchEnd = end - lz4LastMatchStart
      const matchLimit = end - lz4LastLiterals
      table[hashOf(wordAt(data, 0))] = bias
      let at = 1
      let probes = acceleration << 6
      while (at <= searchEnd) {
        const word = wordAt(data, at)
        const slot = hashOf(word)
        const distance = at + bias - table[slot]!
        table[slot] = at + bias
        if (distance > maxLz4Distance || wordAt(data, at - distance) !== word) {
          at += probes++ >>> 6
          continue
        }
        while (at > anchor && at > distance && data[at - 1] === data[at - 1 - distance]) at--
        let matchEndOffset = at + minLz4MatchBytes
        while (matchEndOffset < matchLimit && data[matchEndOffset] === data[matchEndOffset - distance]) matchEndOffset++

        const literals = at - anchor
        const encodedMatchLength = matchEndOffset - at - minLz4MatchBytes
        target[to++] = (Math.min(literals, lz4LengthMask) << 4) | Math.min(encodedMatchLength, lz4LengthMask)
        to = writeLiterals(data, anchor, literals, target, to)
        target[to++] = distance
        target[to++] = distance >>> 8
        if (encodedMatchLength >= lz4LengthMask) to = writeLength(target, to, encodedMatchLength - lz4LengthMask)
        at = matchEndOffset
        anchor = at
        probes = acceleration << 6
        if (at <= searchEnd) table[hashOf(wordAt(data, at - 2))] = at - 2 + bias
      }
    }
    const literals = end - anchor
    target[to++] = Math.min(literals, lz4LengthMask) << 4
    return writeLiterals(data, anchor, literals, target, to)
  }

  return {
    compressBound: lz4CompressBound,
    compress(data, acceleration = 1) {
      checkBytes('data', data)
      checkArgument('acceleration', acceleration, is.numeric)
      assertAcceleration(acceleration)
      const target = new Uint8Array(lz4CompressBound(data.length))
      return target.slice(0, compressInto(data, target, 0, acceleration))
    },
    compressInto(data, target, offset, acceleration = 1) {
      checkBytes('data', data)
      checkBytes('target', target)
      checkArgument('offset', offset, is.unsigned)
      checkArgument('acceleration', acceleration, is.numeric)
      assertAcceleration(acceleration)
      const boundEnd = offset + lz4CompressBound(data.length)
      assert(offset >= 0 && boundEnd <= target.length, 'target must have space for the worst-case block')
      return compressInto(data, target, offset, acceleration)
    },
    decompress,
  }
}

function wordAt(data: Uint8Array, at: number): number {
  return data[at]! | (data[at + 1]! << 8) | (data[at + 2]! << 16) | (data[at + 3]! << 24)
}

function hashOf(word: number): number {
  return Math.imul(word, 0x9e3779b1) >>> (32 - tableBits)
}

/** Writes the part of a length that does not fit into the token. */
function writeLength(target: Uint8Array, offset: number, rest: number): number {
  let to = offset
  let remaining = rest
  for (; remaining >= 255; remaining -= 255) target[to++] = 255
  target[to++] = remaining
  return to
}

/**
 * Writes the extra length bytes, if `count` does not fit into the token, and then the literals. Returns the offset
 * after the literals.
 */
function writeLiterals(data: Uint8Array, from: number, count: number, target: Uint8Array, offset: number): number {
  const to = count >= lz4LengthMask ? writeLength(target, offset, count - lz4LengthMask) : offset
  if (count > 64) target.set(data.subarray(from, from + count), to)
  else for (let at = 0; at < count; at++) target[to + at] = data[from + at]!
  return to + count
}

function decompress(block: Uint8Array, rawLength: number): Uint8Array {
  const end = block.length
  checkPlausibleLength(end, rawLength)
  const blockError = (reason: CompressedBlockError['reason'], offset = end) =>
    new CompressedBlockError(reason, offset, end, rawLength)
  const target = new Uint8Array(rawLength)
  let at = 0
  let to = 0
  /** Reads the extra bytes of a length that did not fit into its 4-bit token field. */
  const readExtraLength = (): number => {
    let extraLength = 0
    for (let lengthByte = 255; lengthByte === 255; extraLength += lengthByte) {
      if (at >= end) throw blockError('truncated')
      lengthByte = block[at++]!
    }
    return extraLength
  }

  while (at < end) {
    const sequenceOffset = at
    const token = block[at++]!
    let literals = token >>> 4
    if (literals === lz4LengthMask) literals += readExtraLength()
    if (literals > end - at) throw blockError('truncated')
    if (literals > rawLength - to) throw blockError('overlong', sequenceOffset)
    if (literals > 64) target.set(block.subarray(at, at + literals), to)
    else for (let copied = 0; copied < literals; copied++) target[to + copied] = block[at + copied]!
    at += literals
    to += literals
    if (at === end) {
      if (to < rawLength) throw blockError('short')
      return target
    }

    if (at + 2 > end) throw blockError('truncated')
    const distance = block[at]! | (block[at + 1]! << 8)
    if (distance === 0 || distance > to) throw blockError('distance', at)
    at += 2
    let matchLength = (token & lz4LengthMask) + minLz4MatchBytes
    if (matchLength === lz4LengthMask + minLz4MatchBytes) matchLength += readExtraLength()
    if (matchLength > rawLength - to) throw blockError('overlong', sequenceOffset)
    if (distance >= matchLength && matchLength > 64) target.copyWithin(to, to - distance, to - distance + matchLength)
    // Copy byte by byte, because a match may overlap the bytes that it writes.
    else for (let copied = 0; copied < matchLength; copied++) target[to + copied] = target[to + copied - distance]!
    to += matchLength
  }
  throw blockError('truncated')
}
