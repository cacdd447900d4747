import type { FuzzTarget } from '@stratakv/testkit'
import { createReferenceChecksum } from '@stratakv/wasm'
import { checkLog, checkTable, type FileCorruption } from '../src/file-check.ts'
import { decompressSnappy, SnappyDecodeError } from '../src/snappy.ts'

const checksum = createReferenceChecksum()
const maxPlainBytes = 1 << 16

export const snappyTarget: FuzzTarget<Uint8Array> = {
  name: 'level-engine/snappy',
  expectedErrors: [SnappyDecodeError],
  seeds: () => [
    // "aaaaaaaaab": a literal, a copy that overlaps itself, a literal.
    Uint8Array.of(10, 0x00, 0x61, 0x11, 0x01, 0x00, 0x62),
    Uint8Array.of(3, 0x08, 1, 2, 3),
    Uint8Array.of(9, 0x08, 1, 2, 3, 0x16, 0x03, 0x00),
    Uint8Array.of(0),
  ],
  decode: (input) => decompressSnappy(input, maxPlainBytes),
}

export const logCheckTarget: FuzzTarget<FileCorruption | undefined> = {
  name: 'level-engine/log-check',
  expectedErrors: [],
  seeds: () => [new Uint8Array(7), new Uint8Array(100).fill(1), new Uint8Array(0)],
  decode: (input) => checkLog(checksum, input),
}

export const tableCheckTarget: FuzzTarget<FileCorruption | undefined> = {
  name: 'level-engine/table-check',
  expectedErrors: [],
  seeds: () => {
    const table = new Uint8Array(60)
    table.set([0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb], 52)
    return [table, new Uint8Array(48)]
  },
  decode: (input) => checkTable(checksum, input),
}
