import { deepStrictEqual } from 'node:assert/strict'
import { MiB } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import { createReferenceChecksum } from '@stratakv/wasm'
import { BackupError } from '../src/backup/backup-error.ts'
import { decodeChecksummedJson, encodeChecksummedJson } from '../src/backup/checksummed-json.ts'
import {
  checkFileHeader,
  type DecodedBlockHeader,
  decodeBlockHeader,
  decodePairs,
  encodeEndBlock,
  encodeFileHeader,
  encodePairs,
  maxBlockBytes,
} from '../src/backup/data-file-format.ts'
import { BackupCorruptedError } from '../src/backup/errors.ts'
import { decodeManifest, type Manifest } from '../src/backup/manifest.ts'
import type { Pair } from '../src/backup/pair-checksum.ts'

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes)
const bytes = (content: string) => new TextEncoder().encode(content)
const checksum = createReferenceChecksum()
const corrupted = (reason: string) => new BackupCorruptedError('data-000001.skb', 0, reason)

const manifestText = JSON.stringify({
  product: 'stratakv-backup',
  format: 1,
  id: '00',
  apiVersion: 'V2',
  clusterId: '7301584293846253569',
  ts: '462345678901234567',
  consistent: true,
  markTs: '462345678901234568',
  clockOffsetMs: 0,
  maxClockOffsetMs: 0,
  scope: { owner: 1, mode: 'txn', start: '61', end: '' },
  keyspaces: [{ id: 1, name: 'shop', state: 'enabled', createdAt: 1, config: { a: 'b' }, seenTs: '1' }],
  createdBy: '0.1.0',
  files: [
    {
      name: 'data-000001.skb',
      sizeBytes: 74,
      sha256: '00',
      firstKey: '61',
      lastKey: '62',
      sum: { count: 2, bytes: 10, crc64Xor: '18446744073709551615' },
    },
  ],
})

/** Feeds the decoder manifests with invalid fields but a valid checksum. */
export const backupManifestTarget: FuzzTarget<Manifest> = {
  name: 'stratakv/backup-manifest',
  expectedErrors: [BackupCorruptedError, BackupError, SyntaxError],
  maxInputBytes: 4096,
  seeds: () => [
    bytes(manifestText),
    bytes(manifestText.replace('"txn"', '"raw"')),
    bytes('{"product":"stratakv-backup"}'),
  ],
  decode(input) {
    const fields = JSON.parse(text(input))
    if (typeof fields !== 'object' || fields === null) throw new BackupCorruptedError('backup.json', 0, 'not an object')
    return decodeManifest('backup.json', fields)
  },
  check({ files, keyspaces }) {
    for (const [index, { name }] of files.entries()) assert(name.endsWith(`${index + 1}.skb`), name)
    for (const { name } of keyspaces) assert(!name.includes('/'), 'a keyspace name is safe in a URL')
  },
}

export const backupJsonChecksumTarget: FuzzTarget<Record<string, unknown>> = {
  name: 'stratakv/backup-seal',
  expectedErrors: [BackupCorruptedError],
  seeds: () => [
    bytes(encodeChecksummedJson({ a: 1 })),
    bytes(encodeChecksummedJson({ deep: [{ x: 'y' }] })),
    bytes('{"sha256":"0"}\n'),
  ],
  decode: (input) => decodeChecksummedJson('backup.json', input),
  check: (fields) => assert(typeof fields.sha256 === 'string', 'an accepted file has a checksum'),
}

export const backupBlockHeaderTarget: FuzzTarget<DecodedBlockHeader> = {
  name: 'stratakv/backup-block-header',
  expectedErrors: [BackupCorruptedError],
  seeds: () => [encodeEndBlock(checksum, 3)[0]!],
  decode: (input) => decodeBlockHeader('data-000001.skb', 0, input),
  check: ({ storedBytes, uncompressedBytes }) =>
    assert(Math.max(storedBytes, uncompressedBytes) <= maxBlockBytes, 'within bounds'),
}

export const backupFileHeaderTarget: FuzzTarget<void> = {
  name: 'stratakv/backup-file-header',
  expectedErrors: [BackupCorruptedError, BackupError],
  seeds: () => [encodeFileHeader(checksum, 1)],
  decode: (input) => checkFileHeader(checksum, 'data-000001.skb', input, 1),
}

/**
 * Feeds block contents directly to the decoder, bypassing the checksum. The first byte is the pair count from the
 * header, plus 128 if pairs can expire.
 */
export const backupPairsTarget: FuzzTarget<Pair[]> = {
  name: 'stratakv/backup-pairs',
  expectedErrors: [BackupCorruptedError],
  seeds: (random) => {
    const some = (length: number) => Uint8Array.from({ length }, () => random.uint32() & 0xff)
    const pairs = [
      { key: some(3), value: some(200) },
      { key: some(130), value: some(0) },
    ]
    const expiring = [{ ...pairs[0]!, expiresAt: 1_790_000_600 }]
    return [
      Uint8Array.of(129, ...encodePairs(expiring, { canExpire: true })),
      Uint8Array.of(2, ...encodePairs(pairs)),
      Uint8Array.of(0),
      Uint8Array.of(1, ...encodePairs([pairs[1]!])),
    ]
  },
  decode(input) {
    const [first = 0] = input
    return decodePairs(input.subarray(1), first & 0x7f, corrupted, { canExpire: first >= 0x80 })
  },
  check(pairs) {
    assert(pairs.length < MiB(1), 'no more pairs than bytes')
    const form = { canExpire: true }
    deepStrictEqual(decodePairs(encodePairs(pairs, form), pairs.length, corrupted, form), pairs)
  },
}
