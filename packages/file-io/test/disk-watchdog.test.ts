import { type OpenMode, seededRandom, sleep } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { watchDisks } from '../src/disk-watchdog.ts'

/** Watches for five minutes while a sync in `/log` takes `syncMs`. Every probe of `/missing` fails. */
async function watch(syncMs: number, timeoutMs: number) {
  const clock = simulatedClock()
  const disk = createMemoryDisk({ random: seededRandom(1) })
  for (const path of ['/data', '/log']) await disk.createDirectory(path)
  const open = async (path: string, mode: OpenMode) => {
    const file = await disk.open(path, mode)
    if (path.startsWith('/log')) file.sync = () => sleep(clock, syncMs)
    return file
  }
  const watchdog = watchDisks(
    { fs: { open, remove: (path) => disk.remove(path) }, clock },
    ['/missing', '/data', '/log'],
    timeoutMs,
  )
  await clock.advance(300_000)
  await clock.settle(watchdog.close(), syncMs)
  expect([await disk.list('/data'), await disk.list('/log')]).toEqual([[], []])
  return Promise.race([watchdog.hung, undefined])
}

it('the disk watchdog reports the directory in which a sync hangs', async () => {
  expect((await watch(61_000, 60_000))?.message).toContain('/log has not returned for 60000 ms')
})

it('tolerates slow and failing probes', async () => {
  expect(await watch(59_000, 60_000)).toBeUndefined()
})

it('is disabled by a timeout of 0', async () => {
  expect(await watch(61_000, 0)).toBeUndefined()
})
