import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openLevelEngine } from '@stratakv/level-engine'
import { createChecksum, createKernels } from '@stratakv/wasm'
import { beforeAll, describe, expect, it } from 'vitest'
import { checkLog, checkTable, markCorruptBlocks } from '../src/file-check.ts'
import { decompressSnappy, SnappyDecodeError } from '../src/snappy.ts'

const checksum = createChecksum({ kernels: createKernels() })
let table: Uint8Array
let log: Uint8Array

const bytes = (text: string) => new TextEncoder().encode(text)

beforeAll(async () => {
  const path = await mkdtemp(join(tmpdir(), 'level-check-'))
  const fill = async (count: number) => {
    const engine = await openLevelEngine({ path })
    for (let index = 0; index < count; index++) {
      const value = bytes(`value ${index} `.repeat(5))
      await engine.write([{ type: 'put', cf: 'default', key: bytes(`key ${index}`), value }], { sync: false })
    }
    await engine.close()
  }
  // Reopening flushes the old WAL to an SST file and starts a new WAL.
  await fill(400)
  await fill(600)
  const names = await readdir(path)
  table = new Uint8Array(await readFile(join(path, names.find((name) => name.endsWith('.ldb'))!)))
  log = new Uint8Array(await readFile(join(path, names.find((name) => name.endsWith('.log'))!)))
  await rm(path, { recursive: true })
})

describe('an SST file', () => {
  it('written by LevelDB passes the check', () => {
    expect(checkTable(checksum, table)).toBeUndefined()
    expect(markCorruptBlocks(checksum, table)).toBeUndefined()
  })

  it('fails the check on a bit flip anywhere except in the footer padding', () => {
    for (let at = 0; at < table.length; at += 7) {
      const flipped = table.slice()
      flipped[at]! ^= 1 << (at % 8)
      const fault = checkTable(checksum, flipped)
      if (fault === undefined) expect(at, 'the footer is padded').toBeGreaterThan(table.length - 48)
      else expect(fault.offset).toBeLessThanOrEqual(at)
    }
  })

  it('fails the check on any truncation', () => {
    for (let length = 0; length < table.length; length += 31) {
      expect(checkTable(checksum, table.subarray(0, length)), `length ${length}`).toBeDefined()
    }
  })
})

describe('a WAL file', () => {
  it('written by LevelDB passes the check, even if truncated by a crash', () => {
    expect(checkLog(checksum, log)).toBeUndefined()
    for (let length = 0; length < log.length; length += 97) {
      expect(checkLog(checksum, log.subarray(0, length)), `length ${length}`).toBeUndefined()
    }
  })

  it('distinguishes corruption followed by valid records from a torn tail', () => {
    expect(log.length).toBeGreaterThan(32 * 1024)
    const flipped = log.slice()
    flipped[100]! ^= 1
    expect(checkLog(checksum, flipped)).toMatchObject({ isTail: false, detail: expect.stringContaining('checksum') })
    const torn = log.slice()
    torn[log.length - 3]! ^= 1
    expect(checkLog(checksum, torn)).toMatchObject({ isTail: true })
  })
})

describe('decompressSnappy', () => {
  it('decodes literals and overlapping copies', () => {
    const packed = Uint8Array.of(10, 0x00, 0x61, 0x11, 0x01, 0x00, 0x62)
    expect(new TextDecoder().decode(decompressSnappy(packed, 100))).toBe('aaaaaaaaab')
  })

  it('rejects truncated input, excessive lengths and out-of-bounds copies', () => {
    const rejected = [
      [],
      [10],
      [10, 0x00],
      [4, 0x0c, 1, 2],
      [200, 1, 0x00, 0x61],
      [5, 0x11, 0x01],
      [2, 0x00, 0x61],
      [1, 0x04, 0x61, 0x62],
    ]
    for (const packed of rejected) {
      expect(() => decompressSnappy(Uint8Array.from(packed), 100), String(packed)).toThrow(SnappyDecodeError)
    }
  })
})
