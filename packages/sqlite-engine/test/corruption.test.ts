import { deepStrictEqual, strictEqual } from 'node:assert'
import { crc32 } from 'node:zlib'
import {
  EngineCorruptionError,
  KiB,
  type KvEngine,
  randomBelow,
  SyncedWritesLostError,
  seededRandom,
} from '@stratakv/core'
import { openSqliteEngine, resetSyncMarker } from '@stratakv/sqlite-engine'
import { expect, it } from 'vitest'
import { pageBytes } from '../src/page-files.ts'
import { encodeSyncMarker, syncMarkerName } from '../src/sync-marker.ts'
import {
  type FileImages,
  keyOf,
  open,
  put,
  readAll,
  readFiles,
  temporaryDirectory,
  withFlippedBit,
  writeFiles,
} from './engine-files.ts'

/** The files after a crash: commit 1 is in the database file, and commits 2 to 4 are in the WAL. */
async function crashedDatabase() {
  const path = temporaryDirectory()
  const expected = new Map<number, string>()
  const write = (engine: KvEngine, indexes: number[], text: string) => {
    for (const index of indexes) expected.set(index, `${text} ${index} `.repeat(index % 50 === 0 ? 900 : 20))
    return engine.write(
      indexes.map((index) => put(index, expected.get(index)!)),
      { sync: true },
    )
  }
  const first = await open(path)
  await write(first, [...new Array(600).keys()], 'old')
  await first.close()
  const second = await open(path)
  for (const index of [50, 333, 700]) await write(second, [index], 'new')
  const files = readFiles(path)
  await second.close()
  return { files, closedFiles: readFiles(path), expected }
}

/** Fails on a wrong value or a missing key. Returns true if corruption was reported. */
async function isDetected(path: string, expected: Map<number, string>): Promise<boolean> {
  let isReported = false
  const attempt = async <T>(read: () => Promise<T>) =>
    read().catch((error) => {
      if (!(error instanceof EngineCorruptionError)) throw error
      isReported = true
    })
  const engine = await attempt(() => openSqliteEngine({ path, cacheBytes: KiB(64), readOnly: true }))
  if (!engine) return true
  for (const [index, value] of expected)
    await attempt(async () => strictEqual(`${Buffer.from((await engine.get('default', keyOf(index))) ?? [])}`, value))
  for (const direction of ['next', 'prev'] as const)
    await attempt(async () => deepStrictEqual(await readAll(engine, direction), expected))
  if (isReported) await engine.corrupted
  await engine.close()
  return isReported
}

async function checkRandomDamage(bitCount: number, pageCount: number, seed = bitCount): Promise<void> {
  const { files, expected } = await crashedDatabase()
  const [path, random] = [temporaryDirectory(), seededRandom(seed)]
  expect(await isDetected(writeFiles(files, path), expected)).toBe(false)
  const withZeroedPage = (name: string): FileImages => {
    const bytes = Buffer.from(files[name]!)
    bytes
      .subarray(pageBytes * randomBelow(random, Math.ceil(bytes.length / pageBytes)))
      .subarray(0, pageBytes)
      .fill(0)
    return { ...files, [name]: bytes }
  }
  let detectedCount = 0
  for (let round = 0; round < bitCount + pageCount; round++) {
    const name = round % 50 === 0 ? syncMarkerName : round % 4 === 0 ? 'pages.wal' : 'pages.db'
    const damaged = round < bitCount ? withFlippedBit(files, name, random.uint32()) : withZeroedPage(name)
    if (await isDetected(writeFiles(damaged, path), expected)) detectedCount++
  }
  // The others have hit pages that no read needs.
  expect(detectedCount).toBeGreaterThan((bitCount + pageCount) / 2)
}

it('serves no wrong value and hides no key after a few flipped bits and zeroed pages', () => checkRandomDamage(6, 3))
// In parts, so that a busy machine does not reach the timeout.
it.each([1, 2, 3, 4, 5])(
  'serves no wrong value and hides no key after 1,000 flipped bits and 100 zeroed pages, part %i of 5',
  { tags: 'long' },
  (seed) => checkRandomDamage(200, 20, seed),
)

it('detects damage to each byte of the headers', { tags: 'long' }, async () => {
  const { files, closedFiles, expected } = await crashedDatabase()
  const path = temporaryDirectory()
  for (const [intact, name] of [
    [closedFiles, 'pages.db'],
    [files, 'pages.wal'],
  ] as const)
    for (let bit = 0; bit < 800; bit += 5)
      expect(await isDetected(writeFiles(withFlippedBit(intact, name, bit), path), expected)).toBe(true)
})

it('detects missing and truncated files, and a page in the wrong place', { tags: 'slow' }, async () => {
  const { files, expected } = await crashedDatabase()
  for (const name of Object.keys(files)) {
    const { [name]: bytes, ...others } = files
    await expect(open(writeFiles(others))).rejects.toThrow(EngineCorruptionError)
    for (const length of [0, bytes!.length >> 1])
      expect(await isDetected(writeFiles({ ...others, [name]: bytes!.subarray(0, length) }), expected)).toBe(true)
  }
  files['pages.db']!.copyWithin(20 * pageBytes, 30 * pageBytes, 35 * pageBytes)
  await expect(readAll(await open(writeFiles(files)))).rejects.toThrow('checksum')
})

it('continues without the end of its WAL only after the loss has been accepted', async () => {
  const { files, expected } = await crashedDatabase()
  const path = writeFiles(withFlippedBit(files, 'pages.wal', 8 * files['pages.wal']!.length - 1))
  await expect(open(path)).rejects.toThrow(SyncedWritesLostError)
  await resetSyncMarker(path)
  expected.delete(700)
  deepStrictEqual(await readAll(await open(path)), expected)
})

it('leaves the database file intact if the WAL is damaged while it is open', async () => {
  const { files, expected } = await crashedDatabase()
  const path = writeFiles(files)
  const engine = await open(path)
  writeFiles(withFlippedBit(files, 'pages.wal', 8 * (files['pages.wal']!.length - 100)), path)
  await engine.close()
  await engine.corrupted
  await resetSyncMarker(path)
  expected.delete(700)
  deepStrictEqual(await readAll(await open(path)), expected)
})

it('does not need the empty WAL of a clean close', async () => {
  const { closedFiles, expected } = await crashedDatabase()
  const { 'pages.wal': _, ...others } = closedFiles
  const path = writeFiles(others)
  expect(await isDetected(path, expected)).toBe(false)
  deepStrictEqual(await readAll(await open(path)), expected)
})

it('does not mix the pages of an interrupted checkpoint with a damaged WAL', async () => {
  const { files, closedFiles, expected } = await crashedDatabase()
  const [before, after] = [files['pages.db']!, closedFiles['pages.db']!]
  files['pages.db'] = Buffer.concat([after.subarray(0, 10 * pageBytes), before.subarray(10 * pageBytes)], after.length)
  files[syncMarkerName] = encodeSyncMarker({ syncedNumber: 4, checkpointNumber: 4, isCheckpointing: true })
  expect(await isDetected(writeFiles(files), expected)).toBe(false)
  for (const bit of [0, 8 * files['pages.wal']!.length - 100]) {
    const path = writeFiles(withFlippedBit(files, 'pages.wal', bit))
    await resetSyncMarker(path)
    await expect(open(path)).rejects.toThrow('lacks pages of the checkpoint')
  }
})

it('rejects a newer format', async () => {
  const marker = encodeSyncMarker({ syncedNumber: 258, checkpointNumber: 3, isCheckpointing: true })
  expect(marker.toString('hex', 0, 32)).toBe('534b5653514c4954000000010000000000000102000000000000000300000001')
  marker.writeUInt32BE(2, 8)
  marker.writeUInt32BE(crc32(marker.subarray(0, 32)), 32)
  await expect(open(writeFiles({ [syncMarkerName]: marker }))).rejects.toThrow('format version 2')
})
