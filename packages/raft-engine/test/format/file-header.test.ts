import { describe, expect, it } from 'vitest'
import {
  decodeFileHeader,
  encodeFileHeader,
  type FormatVersion,
  fileHeaderBytes,
  maxFileHeaderBytes,
} from '../../src/format/file-header.ts'
import { fromHex } from './hex.ts'

const magicHex = `
  52 41 46 54 2D 4C 4F 47 2D 46 49 4C 45 2D 48 45
  41 44 45 52 2D 39 39 38 36 41 42 33 45 34 37 46
  33 32 30 42 33 39 34 43 38 45 38 34 39 31 36 45
  42 30 45 44 35
`
const golden: Record<FormatVersion, Uint8Array> = {
  1: fromHex(`${magicHex} 00 00 00 00 00 00 00 01`),
  2: fromHex(`${magicHex} 00 00 00 00 00 00 00 02 00 00 00 00 00 00 00 00`),
}
const versions = [1, 2] as const
/** The magic text is followed by the version and, from version 2 on, by the alignment. Both have eight bytes. */
const [versionAt, alignmentAt] = [53, 61]

describe.each(versions)('version %d', (version) => {
  it('writes its golden bytes and reads them back', () => {
    expect(encodeFileHeader(version)).toEqual(golden[version])
    const lengthBytes = version === 1 ? 61 : 69
    expect(fileHeaderBytes(version)).toBe(lengthBytes)
    expect(decodeFileHeader(golden[version])).toEqual({ version, lengthBytes, alignmentBytes: 0 })
  })

  it('ignores bytes after the header', () => {
    const file = new Uint8Array(200).fill(0xee)
    file.set(golden[version])
    expect(decodeFileHeader(file)).toEqual(decodeFileHeader(golden[version]))
  })

  it('reports any truncation as short', () => {
    for (let length = 0; length < golden[version].length; length++) {
      expect(decodeFileHeader(golden[version].subarray(0, length)), `${length} bytes`).toMatchObject({
        errorKind: 'short',
      })
    }
  })

  it('detects every bit flip outside the alignment field', () => {
    for (let bit = 0; bit < alignmentAt * 8; bit++) {
      const flipped = golden[version].slice()
      flipped[bit >> 3]! ^= 1 << (bit & 7)
      expect(decodeFileHeader(flipped), `bit ${bit}`).toMatchObject({
        errorKind: bit < versionAt * 8 ? 'magic' : 'version',
      })
    }
  })
})

it('exposes the size of the longest header', () => {
  expect(maxFileHeaderBytes).toBe(69)
})

it.each([0n, 3n, 256n, 2n ** 32n + 1n, 2n ** 64n - 1n])('rejects unknown version %d', (version) => {
  const header = golden[2].slice()
  new DataView(header.buffer).setBigUint64(versionAt, version)
  expect(decodeFileHeader(header)).toEqual({ errorKind: 'version', detail: `unknown format version ${version}` })
})

it.each([1n, 16n, 4096n, 2n ** 40n])('reads an alignment of %d', (alignment) => {
  const header = golden[2].slice()
  new DataView(header.buffer).setBigUint64(alignmentAt, alignment)
  expect(decodeFileHeader(header)).toEqual({ version: 2, lengthBytes: 69, alignmentBytes: Number(alignment) })
})

it('rejects an alignment that is not a safe integer', () => {
  const header = golden[2].slice()
  new DataView(header.buffer).setBigUint64(alignmentAt, 2n ** 53n)
  expect(decodeFileHeader(header)).toEqual({ errorKind: 'alignment', detail: 'invalid alignment 9007199254740992' })
})

it('reads from the middle of a buffer', () => {
  const page = new Uint8Array(300)
  page.set(golden[2], 100)
  expect(decodeFileHeader(page.subarray(100))).toMatchObject({ version: 2 })
})
