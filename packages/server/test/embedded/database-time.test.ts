import { physicalMs, systemClock } from '@stratakv/core'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { key, openEmbedded, separateOpeners, temporaryDirectory } from '../support/embedded.ts'

const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs

function shiftedClock(offsetMs: number) {
  const clock = { ...systemClock(), offsetMs, unixMs: (): number => Date.now() + clock.offsetMs }
  return clock
}

async function directoryClosedFor(durationMs: number): Promise<string> {
  const directory = temporaryDirectory()
  const { put, close } = await openEmbedded(directory, { clock: shiftedClock(-durationMs) })
  await put(1)
  await close()
  return directory
}

/** Checks that a new timestamp of the database is `offsetMs` from the real time, give or take seven minutes. */
async function expectTimeOffset(
  { database }: Awaited<ReturnType<typeof openEmbedded>>,
  offsetMs: number,
): Promise<void> {
  const actualMs = physicalMs(await database.client.timestamp()) - Date.now()
  expect(Math.abs(actualMs - offsetMs)).toBeLessThan(7 * minuteMs)
}

describe('a read-only owner', () => {
  it('does not move the time, and issues increasing timestamps', async () => {
    const directory = await directoryClosedFor(0)
    const reader = await openEmbedded(directory, { readOnly: true, clock: shiftedClock(365 * dayMs) })
    expect(await reader.get()).toBe(1)
    const readerTs = await reader.database.client.timestamp()
    await reader.close()

    const writer = await openEmbedded(directory)
    expect(await writer.database.client.timestamp()).toBeGreaterThan(readerTs)
    await expectTimeOffset(writer, 0)
  })

  it.each(['thread', 'machine'])('steps down only for a tool on its %s that writes', async (place) => {
    if (place === 'machine') separateOpeners()
    const directory = await directoryClosedFor(30 * dayMs)
    await openEmbedded(directory, { readOnly: true })
    // The time stands still as long as the read-only owner stays.
    await expectTimeOffset(await openEmbedded(directory, { isTool: true, readOnly: true }), -30 * dayMs)
    await expectTimeOffset(await openEmbedded(directory, { isTool: true }), 0)
  })

  it('is not replaced by a tool that lacks its modules', async () => {
    const directory = await directoryClosedFor(0)
    await openEmbedded(directory, { readOnly: true, modules: [{ name: 'audit', setup() {} }] })
    await expect(openEmbedded(directory, { isTool: true })).rejects.toHaveProperty('component', 'module audit')
  })

  it("keeps its snapshots through a writer's first GC round, and its retention for the whole TTL", async () => {
    const directory = await directoryClosedFor(30 * dayMs)
    const { client } = (await openEmbedded(directory, { readOnly: true })).database
    const snapshot = await client.snapshot()
    const retention = { name: 'test', ttlSeconds: 3600 }
    for await (const _ of client.changes({ retention, checkpointIntervalMs: 0 }).batches()) break

    const clock = shiftedClock(0)
    const writer = await openEmbedded(directory, { clock })
    const { placementDriver } = writer.database.local!.store
    await writer.put(2)
    await expect.poll(() => placementDriver.gcSafePoint()).toBeGreaterThan(0n)
    expect(await placementDriver.gcSafePoint()).toBeLessThan(snapshot.timestamp)
    expect(await snapshot.get(key)).toEqual(Uint8Array.of(1))

    const blockerAfter = async (minutes: number) => {
      clock.offsetMs = minutes * minuteMs
      const now = await placementDriver.timestamps(1)
      return (await placementDriver.updateServiceSafePoint('gc_worker', now, Number.POSITIVE_INFINITY)).serviceId
    }
    // The snapshots are protected for ten minutes, and the retention for an hour.
    expect(await blockerAfter(9)).toContain('read-only-owner')
    expect(await blockerAfter(59)).toContain(retention.name)
    expect(await blockerAfter(90)).toBe('gc_worker')
  })
})

describe("the warning about a writer's clock", () => {
  const warning = [expect.stringContaining('keys expire and delayed jobs run early'), { code: 'KV_CLOCK_AHEAD' }]

  function spyOnWarnings() {
    const spy = vi.spyOn(process, 'emitWarning').mockReturnValue()
    onTestFinished(() => spy.mockRestore())
    return spy.mock
  }

  it.each([
    ['is absent after a few weeks without use', 40, 0, []],
    ['comes if the clock is ahead of the file system', 0, 1, [warning]],
    ['comes after a year, even if the file system agrees', 365, 0, [warning]],
  ])('%s', async (_, closedDays, aheadDays, expected) => {
    const directory = await directoryClosedFor(closedDays * dayMs)
    const warnings = spyOnWarnings()
    await openEmbedded(directory, { clock: shiftedClock(aheadDays * dayMs) })
    expect(warnings.calls).toEqual(expected)
  })

  it('comes once for a jump while the database is open, but not after the machine has slept', async () => {
    const clock = shiftedClock(-dayMs)
    const { put, close } = await openEmbedded(temporaryDirectory(), { clock })
    const warnings = spyOnWarnings()
    clock.offsetMs = 0
    await put(1)
    expect(warnings.calls).toEqual([])

    clock.offsetMs = dayMs
    await put(2)
    await close()
    expect(warnings.calls).toEqual([warning])
  })
})

it('counts a raw TTL from the timestamps of a reader, to which a backup adds it', async () => {
  const directory = temporaryDirectory()
  const writer = await openEmbedded(directory)
  await writer.database.client.raw.put('key', 'value', { ttlSeconds: 30 * 86_400 })
  await writer.close()

  const clock = { ...systemClock(), unixMs: () => Date.now() + 20 * 86_400_000 }
  const { database } = await openEmbedded(directory, { clock, isTool: true, readOnly: true })
  expect(await database.client.raw.getKeyTtl('key')).toBeGreaterThan(29 * 86_400)
})
