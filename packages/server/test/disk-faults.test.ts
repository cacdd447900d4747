import { EngineCorruptionError, type FileSystem, MiB, noTelemetry } from '@stratakv/core'
import { fileError } from '@stratakv/core/internal'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { StorageNode } from '@stratakv/server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { findClusterProblems } from '../../pd-server/src/cluster-problems.ts'
import { overriding, simulatedParts } from './support/simulated-node.ts'

async function open() {
  const [clock, random] = [simulatedClock(), seededRandom(1)]
  const pd = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const faults: { errno?: string | undefined; engineError?: Error } = {}
  const disk = createMemoryDisk({ random }, { durable: true })
  const fs = overriding<FileSystem>(disk, {
    open: (path, ...rest) =>
      faults.errno ? Promise.reject(fileError(faults.errno, path, 'open')) : disk.open(path, ...rest),
    lock: async (path) => overriding(await disk.lock(path), { verify: async () => {} }),
  })
  const memory = createMemoryEngine()
  const engine = overriding(memory, {
    supports: { ...memory.supports, durable: true },
    write: (...args) => (faults.engineError ? Promise.reject(faults.engineError) : memory.write(...args)),
  })
  const parts = {
    ...simulatedParts(clock, random),
    fileSystem: () => fs,
    engine: () => engine,
    placementDriver: () => pd,
  }
  const config = { 'storage.record-cache.capacity': MiB(8), 'raftstore.capacity': MiB(4096) }
  const node = await StorageNode.open({ dataDir: '/data', config, parts, defaultApiVersion: 1 })
  onTestFinished(async () => {
    await clock.settle(
      node.close().catch(() => {}),
      60_000,
    )
    await clock.settle(pd.close(), 60_000)
  })

  const problemsAfter = async (ms: number) => {
    await clock.advance(ms)
    return findClusterProblems(pd).map(({ type, message }) => `${type}: ${message}`)
  }
  return { node, disk, faults, problemsAfter }
}

it.each(['ENOSPC', 'EMFILE'])(
  'PD reports a store that cannot create files because of %s, until it can',
  async (errno) => {
    const { faults, problemsAfter } = await open()
    expect(await problemsAfter(35_000)).toEqual([])

    faults.errno = errno
    expect(await problemsAfter(30_000)).toEqual([expect.stringMatching(`^disk-faulty: .*: ${errno}`)])

    faults.errno = undefined
    expect(await problemsAfter(20_000)).toEqual([])
  },
)

it('PD does not report a single failed disk probe', async () => {
  const { faults, problemsAfter } = await open()
  faults.errno = 'EMFILE'
  await problemsAfter(15_000)
  faults.errno = undefined
  for (let step = 0; step < 4; step++) expect(await problemsAfter(5000)).toEqual([])
})

it('PD reports a store whose Raft log was deleted, even after a new file has appeared', async () => {
  const { disk, problemsAfter } = await open()
  const expected = [expect.stringMatching('^disk-faulty: The files in raft-engine/ ')]
  for (const { name } of await disk.list('/data/raft-engine')) await disk.remove(`/data/raft-engine/${name}`)
  expect(await problemsAfter(20_000)).toEqual(expected)

  await (await disk.open('/data/raft-engine/new', 'create')).close()
  expect(await problemsAfter(20_000)).toEqual(expected)
})

it('PD names the code of the error that has stopped a store', async () => {
  const { node, faults, problemsAfter } = await open()
  await problemsAfter(10_000)
  faults.engineError = new Error('write failed', { cause: new EngineCorruptionError('/data/1.sst', 'bad checksum') })
  // A smaller write would stay in the write-back buffer.
  node.raw.put('key', new Uint8Array(MiB(2))).catch(() => {})
  expect(await problemsAfter(15_000)).toContainEqual(expect.stringMatching('^store-down: .*: ENGINE_CORRUPTION.$'))
})

it('rejects an online change to a reserve that leaves no room for data', async () => {
  const { node } = await open()
  await expect(node.changeConfig({ 'storage.reserve-space': '64GiB' })).rejects.toThrow('leaves room for data')
  await node.changeConfig({ 'storage.reserve-space': '1GiB' })
  expect(node.config['storage.reserve-space']).toBe(MiB(1024))
})
