import { createHash } from 'node:crypto'
import { seededRandom } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { describe, expect, it } from 'vitest'
import { decodeChecksummedJson, encodeChecksummedJson } from '../../src/backup/checksummed-json.ts'
import { DataFileWriter, readDataFile } from '../../src/backup/data-file.ts'
import { encodeBlock } from '../../src/backup/data-file-format.ts'
import { BackupCorruptedError } from '../../src/backup/errors.ts'
import { dataFileName, decodeManifest, readManifest, writeManifest } from '../../src/backup/manifest.ts'
import { bytesOfFile, checksum, newDisk, replaceFile } from '../support/backup-disk.ts'

const bytes = (text: string) => new TextEncoder().encode(text)

/** FORMAT.md shows these bytes. */
const goldenFile = `
53 54 52 41 54 41 42 4B 01 00 00 00 01 00 00 00 00 00 00 00 B5 FF 77 09
01 00 02 00 00 00 0E 00 00 00 0E 00 00 00 FB 83 12 36
04 03 63 69 74 79 55 6C 6D 03 00 6F 6C 64
FF 00 01 00 00 00 00 00 00 00 00 00 00 00 20 C7 A9 64`
const goldenManifest =
  '{"product":"stratakv-backup","format":1,"id":"00112233445566778899aabbccddeeff","apiVersion":"V2","clusterId":"7301584293846253569","ts":"462345678901234567","consistent":true,"markTs":"462345678901234999","clockOffsetMs":0,"maxClockOffsetMs":0,"scope":{"owner":1,"start":"61","end":""},"keyspaces":[{"id":1,"name":"shop","state":"enabled","createdAt":1790000000,"config":{"team":"a"},"seenTs":"462345678901234567"}],"createdBy":"0.1.0","sum":{"count":2,"bytes":10,"crc64Xor":"10837468621912722342"},"files":[{"name":"data-000001.skb","sizeBytes":74,"sha256":"acb511be20782b64f129eb8fe22083117ab68cec8b67d972c1630e449d651ab0","firstKey":"63697479","lastKey":"6F6C64","sum":{"count":2,"bytes":10,"crc64Xor":"10837468621912722342"}}],"sha256":"b5d6f221e0409fd44d2717fe37b5c0257e54ac4b4e979ca35d58ebbf171557bf"}\n'

/** FORMAT.md shows these bytes too. "city" expires 600 seconds after 1,790,000,000. */
const goldenExpiringFile = `
53 54 52 41 54 41 42 4B 01 00 00 00 01 00 00 00 00 00 00 00 B5 FF 77 09
02 00 02 00 00 00 1E 00 00 00 1E 00 00 00 1F EF 51 87
04 03 D8 3D B1 6A 00 00 00 00 63 69 74 79 55 6C 6D 03 00 00 00 00 00 00 00 00 00 6F 6C 64
FF 00 01 00 00 00 00 00 00 00 00 00 00 00 20 C7 A9 64`

const golden = Uint8Array.from(Buffer.from(goldenFile.replaceAll(/\s/g, ''), 'hex'))
const manifest = {
  id: '00112233445566778899aabbccddeeff',
  apiVersion: 'V2',
  clusterId: 7301584293846253569n,
  ts: 462345678901234567n,
  consistent: true,
  markTs: 462345678901234999n,
  clockOffsetMs: 0,
  maxClockOffsetMs: 0,
  scope: { owner: 1, range: { start: bytes('a'), end: new Uint8Array() } },
  missing: [],
  keyspaces: [
    {
      id: 1,
      name: 'shop',
      state: 'enabled',
      createdAt: 1_790_000_000,
      config: { team: 'a' },
      seenTs: 462345678901234567n,
    },
  ],
  createdBy: '0.1.0',
  files: [
    {
      name: dataFileName(1),
      sizeBytes: golden.length,
      sha256: createHash('sha256').update(golden).digest('hex'),
      firstKey: bytes('city'),
      lastKey: bytes('old'),
      sum: { count: 2, bytes: 10, crc64Xor: checksum.crc64(bytes('cityUlm')) ^ checksum.crc64(bytes('old')) },
      isEncrypted: false,
    },
  ],
} as const

describe('a data file', () => {
  it('matches the golden bytes', async () => {
    const disk = newDisk()
    await disk.createDirectory('/b')
    const writer = await DataFileWriter.create({ fs: disk, checksum }, '/b', 1, { compress: false })
    await writer.add({ key: bytes('city'), value: bytes('Ulm') })
    await writer.add({ key: bytes('old'), value: bytes('') })
    const entry = await writer.finish()
    expect(toHex(await bytesOfFile(disk, '/b/data-000001.skb'))).toBe(toHex(golden))
    expect(entry).toEqual(manifest.files[0])
  })

  it('in the golden format is still readable', async () => {
    const disk = newDisk()
    await disk.createDirectory('/b')
    await replaceFile(disk, '/b/data-000001.skb', golden)
    const pairs = []
    for await (const batch of readDataFile({ fs: disk, checksum }, '/b', manifest.files[0], 1)) pairs.push(...batch)
    expect(pairs.map(({ key, value }) => `${Buffer.from(key)}=${Buffer.from(value)}`)).toEqual(['city=Ulm', 'old='])
  })

  it('of a newer version is rejected with the version number', async () => {
    const disk = newDisk()
    await disk.createDirectory('/b')
    const newer = golden.slice()
    newer[8] = 3
    new DataView(newer.buffer).setUint32(20, checksum.crc32c(newer.subarray(0, 20)), true)
    await replaceFile(disk, '/b/data-000001.skb', newer)
    const read = readDataFile({ fs: disk, checksum }, '/b', manifest.files[0], 1).next()
    await expect(read).rejects.toHaveProperty('code', 'BACKUP_TOO_NEW')
  })
})

describe('a data file with TTLs', () => {
  const pairs = [
    { key: bytes('city'), value: bytes('Ulm'), expiresAt: 1_790_000_600 },
    { key: bytes('old'), value: bytes('') },
  ]

  it('matches the golden bytes and round-trips', async () => {
    const disk = newDisk()
    await disk.createDirectory('/b')
    const options = { compress: false }
    const writer = await DataFileWriter.create({ fs: disk, checksum }, '/b', 1, options)
    for (const pair of pairs) await writer.add(pair)
    const entry = await writer.finish()
    expect(toHex(await bytesOfFile(disk, '/b/data-000001.skb'))).toBe(goldenExpiringFile.replaceAll(/\s/g, ''))
    // The checksum covers only keys and values, as the cluster's does.
    expect(entry.sum).toEqual(manifest.files[0].sum)
    const found = []
    for await (const batch of readDataFile({ fs: disk, checksum }, '/b', entry, 1)) found.push(...batch)
    expect(found).toEqual(pairs)
  })
})

describe('the manifest', () => {
  it('matches the golden bytes and round-trips', async () => {
    const disk = newDisk()
    await disk.createDirectory('/b')
    await writeManifest(disk, '/b', 'backup.json', manifest)
    expect(new TextDecoder().decode(await bytesOfFile(disk, '/b/backup.json'))).toBe(goldenManifest)
    expect(await readManifest(disk, '/b', 'backup.json')).toEqual(manifest)
  })

  const fieldsOf = (changed: object) => {
    const { sha256: _, ...fields } = JSON.parse(goldenManifest)
    return decodeChecksummedJson('/b/backup.json', bytes(encodeChecksummedJson({ ...fields, ...changed })))
  }

  it('of a newer version is rejected with the version number', () => {
    expect(() => decodeManifest('/b/backup.json', fieldsOf({ format: 3 }))).toThrow(
      expect.objectContaining({ code: 'BACKUP_TOO_NEW' }),
    )
  })

  it('with a valid checksum but an invalid field is rejected with the field name', () => {
    const invalid: [object, RegExp][] = [
      [{ product: 'other' }, /not a backup manifest/],
      [{ scope: { mode: 'both' } }, /invalid field mode/],
      [{ ts: 5 }, /invalid field ts/],
      [{ clusterId: '-1' }, /invalid field clusterId/],
      [{ scope: { start: 'XY' } }, /invalid field start/],
      [{ scope: { owner: 2 ** 24 } }, /invalid field owner/],
      [{ files: {} }, /invalid field files/],
      [{ format: 0 }, /invalid field format/],
      [{ apiVersion: 'V3' }, /invalid field apiVersion/],
      [{ keyspaces: [{ config: {}, name: '../x' }] }, /invalid field name/],
      [{ files: [null] }, /invalid field files/],
      [{ files: [{ name: '../../etc/passwd' }] }, /invalid field name/],
      [{ files: [{ ...JSON.parse(goldenManifest).files[0], sum: 5 }] }, /invalid field sum/],
    ]
    for (const [changed, message] of invalid) {
      const decode = () => decodeManifest('/b/backup.json', fieldsOf(changed))
      expect(decode, JSON.stringify(changed)).toThrow(BackupCorruptedError)
      expect(decode).toThrow(message)
    }
  })
})

describe('a block', () => {
  const random = seededRandom(1)
  const noise = () => Uint8Array.from({ length: 4096 }, () => random.uint32())
  const text = () => bytes('text'.repeat(1024))

  it.each<[string, (index: number) => Uint8Array, boolean]>([
    ['text', text, true],
    ['noise', noise, false],
    ['noise and then text', (index) => (index < 32 ? noise() : text()), true],
    // Compressing all of it would save 3%, which shows that only a sample was tried.
    ['noise with a little text', (index) => (index === 5 || index === 6 ? text() : noise()), false],
  ])('of %s is compressed only if a sample shrinks', async (_, valueAt, isCompressed) => {
    const pairs = Array.from({ length: 64 }, (_, index) => ({ key: Uint8Array.of(index), value: valueAt(index) }))
    const [, stored] = await encodeBlock(checksum, pairs, { compress: true })
    expect(stored!.length < 64 * 4096).toBe(isCompressed)
  })
})
