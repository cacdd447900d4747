import { InvalidArgumentError, systemClock } from '@stratakv/core'
import { type Database, open } from '@stratakv/kv'
import { Queue } from '@stratakv/kv/queue'
import { expect, it, onTestFinished, vi } from 'vitest'
import { clock } from '../src/clock.ts'
import { temporaryDirectory } from './support/opener.ts'

it('rejects the options of expiry sweeps, which a reader never runs', async () => {
  await expect(open(temporaryDirectory(), { readOnly: true, sweepIntervalMs: 5 })).rejects.toThrow(InvalidArgumentError)
})

it('continues a watch when it hands the directory over to the application', async () => {
  const directory = temporaryDirectory()
  const first = await open(directory)
  const { timestamp } = await first.snapshot()
  await first.set(['a'], 1)
  await first.close()
  await using reader = await open(directory, { readOnly: true })
  const watch = reader.watch(['a'], { from: timestamp })[Symbol.asyncIterator]()
  expect((await watch.next()).value).toMatchObject({ value: 1 })
  await using application = await open(directory, { config: { 'gc.life-time': '24h' } })
  await application.set(['a'], 2)
  expect((await watch.next()).value).toMatchObject({ value: 2 })
})

it('judges expiry by its own clock, and leaves the keys and jobs of others as they were', async () => {
  const dayMs = 86_400_000
  const directory = temporaryDirectory()
  const firstJob = async (db: Database) => (await new Queue(db.subspace(['jobs'])).list().next()).value
  {
    await using writer = await open(directory)
    await writer.set(['session'], 'ada', { ttlMs: 7 * dayMs })
    await new Queue(writer.subspace(['jobs'])).enqueue('job', { delayMs: 30 * dayMs })
  }

  onTestFinished(() => void vi.useRealTimers())
  {
    await using reader = await open(directory, { readOnly: true })
    const earlier = await reader.snapshot()
    vi.setSystemTime(Date.now() + 365 * dayMs)
    expect(await reader.get(['session'])).toBeUndefined()
    expect(await reader.transaction((tx) => tx.get(['session']))).toBeUndefined()
    expect(await firstJob(reader)).toHaveProperty('state', 'waiting')
    expect(await earlier.get(['session'])).toBe('ada')
  }
  vi.useRealTimers()

  await using writer = await open(directory)
  expect(await writer.get(['session'])).toBe('ada')
  expect(await firstJob(writer)).toHaveProperty('state', 'delayed')
})

it('goes by the time of a writer that owns the directory', async () => {
  const directory = temporaryDirectory()
  const parts = { clock: () => systemClock() }
  await using writer = await open(directory, { parts })
  await using reader = await open(directory, { parts, readOnly: true })
  await writer.set(['session'], 'ada', { ttlMs: 3_600_000 })

  const wrongClock = vi.spyOn(clock, 'unixMs').mockReturnValue(Date.now() + 86_400_000)
  onTestFinished(() => wrongClock.mockRestore())
  expect(await reader.get(['session'])).toBe('ada')
})
