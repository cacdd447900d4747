import { createMemoryDisk } from '@stratakv/memory'
import { decodeProfile, encodeProfile } from '@stratakv/profiler/stacks'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expectNoLeakAtAnyFault } from '@stratakv/testkit/internal'
import { expect, it } from 'vitest'
import { ProfileBuilder } from '../../src/stacks/profile-builder.ts'
import { hourMs, mergeOldestHour } from '../../src/store/hourly-merge.ts'
import { ProfileDirectory } from '../../src/store/profile-directory.ts'

const from = Date.UTC(2026, 11, 23, 3)
const firstHour = { kind: 'cpu', from, to: from + hourMs } as const
const sampleType = { type: 'cpu', unit: 'nanoseconds' }
const limits = { recentRetentionMs: 2 * hourMs, mergedRetentionMs: hourMs, maxBytes: 1e6, minFreeBytes: 0 }
const cpuOf = async (bytes: Uint8Array | undefined) => (await decodeProfile(bytes!)).sample[0]!.value[0]

function service() {
  const clock = simulatedClock({ unixMs: from })
  const fileSystem = createMemoryDisk({ random: seededRandom(1) })
  const onErrorChange = (reason: string | undefined) => expect(reason).toBeUndefined()
  const open = () => ProfileDirectory.open({ fileSystem, clock, onErrorChange }, { directory: '/profiles', ...limits })
  async function record({ store }: ProfileDirectory, cpu: number) {
    const times = { unixMs: clock.unixMs(), durationMs: 60_000 }
    const builder = new ProfileBuilder([sampleType])
    builder.add(builder.stack(0, builder.frame({ name: 'main', file: 'a.js', line: 1 })), [cpu])
    const data = await encodeProfile(builder.build(times, { sampleType, amount: 1 }))
    await store.put({ kind: 'cpu', thread: 'main', state: 'finished', ...times }, data)
  }
  return { clock, fileSystem, open, record }
}

it('processes that start together each read the profiles of all', async () => {
  const { open, record } = service()
  const processes = await Promise.all([open(), open(), open()])
  await Promise.all(processes.map((each, index) => record(each, 10 ** index)))
  for (const reader of [...processes, await open()]) {
    const values = await Promise.all((await reader.list()).map((entry) => reader.read(entry).then(cpuOf)))
    expect(values.sort()).toEqual([1, 10, 100])
    expect(await cpuOf(await reader.merged(firstHour))).toBe(111)
  }
})

it('the hourly aggregate of one process does not hide the profiles of another', async () => {
  const { open, record } = service()
  const [first, second] = [await open(), await open()]
  await record(first, 1)
  await record(second, 10)
  expect(await mergeOldestHour(first.store, from + 2 * hourMs)).toBeDefined()
  expect(await cpuOf(await second.merged(firstHour))).toBe(11)
})

it('a restarted process reuses a store', async () => {
  const { open, record, clock } = service()
  const first = await open()
  for (let run = 0; run < 3; run++) {
    const restarted = await open()
    await record(restarted, 1)
    await restarted.close()
    await clock.advance(1000)
  }
  expect((await first.list()).map(({ process }) => process)).toEqual([1, 1, 1])
})

it('expires the profiles of a process that is gone, and leaves a running one its own', async () => {
  const { open, record, clock } = service()
  const [first, gone, running] = [await open(), await open(), await open()]
  for (const each of [first, gone, running]) await record(each, 1)
  await gone.close()
  await clock.advance(4 * hourMs)
  await record(first, 1)
  expect((await first.list(firstHour)).map(({ process }) => process)).toEqual([2])
})

it('a query leaves alone what another process is just creating', async () => {
  const { open, fileSystem } = service()
  const segment = '/profiles/process-1/recent/2026-12-23T03'
  await fileSystem.createDirectory(segment)
  expect(await (await open()).list()).toEqual([])
  expect(await fileSystem.stat(segment)).toBeDefined()
})

it.each([{ knd: 'cpu' }, { kind: 'CPU' }, { from: '2020' }])('rejects the query %o', async (wrong) => {
  const profiles = await service().open()
  for (const method of ['list', 'covering', 'merged'] as const)
    await expect(profiles[method]({ ...firstHour, ...wrong } as never)).rejects.toThrow('query.')
})

it('leaks no file or lock at any fault', async () => {
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const { clock, fileSystem, record } = service()
    await fileSystem.createDirectory('/profiles/process-1')
    const deps = { fileSystem: faults.wrap(fileSystem), clock, onErrorChange() {} }
    for (let count = 0; count < 2; count++) {
      const directory = await ProfileDirectory.open(deps, { directory: '/profiles', ...limits })
      try {
        await record(directory, 1)
        await directory.merged(firstHour)
      } finally {
        await directory.close()
      }
    }
  })
  expect(callCount).toBeGreaterThan(30)
})
