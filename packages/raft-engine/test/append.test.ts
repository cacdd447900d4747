import { type FileSystem, InvalidArgumentError, KiB, NoSpaceError } from '@stratakv/core'
import { InterceptedFileSystem } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { syncMarkerRegionId } from '../src/format/sync-marker.ts'
import { openRaftEngine } from '../src/index.ts'
import { clock, newDisk } from './crash/log-workload.ts'

const open = (fileSystem: FileSystem) =>
  openRaftEngine(
    { fileSystem, clock },
    { directory: '/log', targetFileSize: KiB(1), purgeThreshold: KiB(2), batchCompressionThreshold: 0 },
  )
const oneEntry = [Uint8Array.of(1)]

describe('append', () => {
  it('numbers concurrent calls in order, copies their entries and syncs them', async () => {
    const disk = newDisk(1)
    const log = await open(disk)
    const buffer = new Uint8Array(1)
    const numbers = Array.from({ length: 100 }, (_, at) => at + 1)
    expect(await Promise.all(numbers.map((number) => log.append(1, [buffer.fill(number)])))).toEqual(numbers)

    const recovered = await open(disk.cloneAfterPowerFailure())
    expect((await recovered.entries(1, 1, 101)).map(([byte]) => byte)).toEqual(numbers)
  })

  it('continues its numbers after the log was drained, purged and reopened', async () => {
    const disk = newDisk(1)
    const log = await open(disk)
    for (let count = 0; count < 10; count++) await log.append(1, [new Uint8Array(KiB(1))])
    await log.write([{ type: 'compact', regionId: 1, index: 11 }], { sync: true })
    await log.purge()
    await log.close()
    expect(await (await open(disk)).append(1, oneEntry)).toBe(11)
  })

  it('sees a compaction or a clean that is still pending', async () => {
    const log = await open(newDisk(1))
    const [first, , afterCompaction, , afterClean] = await Promise.all([
      log.append(1, [...oneEntry, ...oneEntry]),
      log.write([{ type: 'compact', regionId: 1, index: 3 }], { sync: false }),
      log.append(1, oneEntry),
      log.write([{ type: 'clean', regionId: 1 }], { sync: false }),
      log.append(1, oneEntry),
    ])
    expect(first).toBe(1)
    expect(afterCompaction, 'a compacted log continues').toBe(3)
    expect(afterClean, 'a cleaned log restarts').toBe(1)
  })

  it('gives the index of a failed call to the next one', async () => {
    let failureCount = 0
    const fileSystem = new InterceptedFileSystem(newDisk(1), (call, run) =>
      call.operation === 'write' && failureCount-- > 0 ? Promise.reject(new NoSpaceError(call.path)) : run(),
    )
    const log = await open(fileSystem)

    // The group fails, and then its first write alone.
    failureCount = 2
    const results = await Promise.allSettled([1, 2, 3].map((byte) => log.append(1, [Uint8Array.of(byte)])))
    expect(results).toMatchObject([{ status: 'rejected' }, { value: 1 }, { value: 2 }])
    expect((await log.entries(1, 1, 3)).map(([byte]) => byte)).toEqual([2, 3])
  })

  it('rejects the region that sync markers clean', async () => {
    await expect((await open(newDisk(1))).append(syncMarkerRegionId, oneEntry)).rejects.toThrow(InvalidArgumentError)
  })

  it.each([[[]], [['text']], [Uint8Array.of(1)]])('rejects the entries %o', async (entries) => {
    await expect((await open(newDisk(1))).append(1, entries as never)).rejects.toThrow(InvalidArgumentError)
  })
})

it('by default, the log shares no bytes with its caller', async () => {
  const log = await open(newDisk(1))
  const buffer = Uint8Array.of(1)
  const written = log.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [buffer] }], { sync: true })
  buffer.fill(2)
  await written
  const read = await log.entry(1, 1)
  read!.fill(3)
  expect(await log.entries(1, 1, 2)).toEqual(oneEntry)
})

it('rejects a misspelt listener, and reads with invalid numbers', async () => {
  const listeners = [{ onTruncate() {} }] as never
  await expect(openRaftEngine({ fileSystem: newDisk(1), clock, listeners }, { directory: '/log' })).rejects.toThrow(
    'onTruncate',
  )
  const log = await open(newDisk(1))
  for (const read of [
    () => log.lastIndex('1' as never),
    () => log.entry(1, 1.5),
    () => log.entries(1, 1, undefined as never),
  ])
    expect(read).toThrow(InvalidArgumentError)
})

it('compresses a batch of a few hundred bytes by default', async () => {
  const disk = newDisk(1)
  const log = await openRaftEngine({ fileSystem: disk, clock }, { directory: '/log' })
  const entry = new TextEncoder().encode('t_users_r_00000042'.repeat(20))

  const writtenBytes = await log.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [entry] }], {
    sync: true,
  })

  expect(writtenBytes).toBeLessThan(entry.length / 2)
  const reopened = await openRaftEngine({ fileSystem: disk.cloneAfterPowerFailure(), clock }, { directory: '/log' })
  expect(await reopened.entry(1, 1)).toEqual(entry)
})

it('keeps no more memory for a small compressed block than the read cache counts', async () => {
  const log = await openRaftEngine({ fileSystem: newDisk(1), clock }, { directory: '/log', zeroCopy: true })
  await log.append(1, [new Uint8Array(300)])

  expect((await log.entry(1, 1))!.buffer.byteLength).toBe(300)
})
