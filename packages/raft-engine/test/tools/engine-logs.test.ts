// @module-tag slow
import {
  type FileSystem,
  type RaftLogChange,
  type RaftLogEngine,
  type Random,
  randomBelow,
  systemClock,
} from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { maxFileHeaderBytes } from '../../src/format/file-header.ts'
import { openRaftEngine, type RaftEngineOptions } from '../../src/index.ts'
import { applyRepair, checkLog, convertLog, dumpLog, planRepair } from '../../src/tools/index.ts'
import { readFile, writeFile } from './log-fixture.ts'

const directory = '/log'

function open(fileSystem: FileSystem, options: Partial<RaftEngineOptions> = {}) {
  return openRaftEngine(
    { fileSystem, clock: systemClock() },
    { directory, targetFileSize: 8192, purgeThreshold: 32_768, batchCompressionThreshold: 512, ...options },
  )
}

/** A log with rewritten and purged files, compressed batches, replaced entries and regions that were cleaned. */
async function someLog(random: Random, options: Partial<RaftEngineOptions> = {}): Promise<MemoryDisk> {
  const disk = createMemoryDisk({ random })
  const engine = await open(disk, options)
  for (let step = 0; step < 150; step++) {
    const changes: RaftLogChange[] = []
    for (const regionId of new Set([1 + randomBelow(random, 5), 1 + randomBelow(random, 5)])) {
      const last = engine.lastIndex(regionId)
      const first = engine.firstIndex(regionId)
      const from = last === undefined ? 1 + randomBelow(random, 9) : Math.max(last + 1 - randomBelow(random, 3), first!)
      const entries = Array.from({ length: 1 + randomBelow(random, 4) }, (_, at) =>
        new TextEncoder().encode(`${regionId}/${from + at} `.repeat(1 + randomBelow(random, 60))),
      )
      changes.push({ type: 'append', regionId, firstIndex: from, entries })
      changes.push({ type: 'put', regionId, key: Uint8Array.of(randomBelow(random, 3)), value: Uint8Array.of(step) })
      if (randomBelow(random, 4) === 0)
        changes.push({ type: 'delete', regionId, key: Uint8Array.of(randomBelow(random, 3)) })
      if (randomBelow(random, 3) === 0 && regionId !== 5) changes.push({ type: 'compact', regionId, index: from })
      if (randomBelow(random, 25) === 0) changes.push({ type: 'clean', regionId })
    }
    await engine.write(changes, { sync: randomBelow(random, 3) === 0 })
    if (step % 20 === 19) await engine.purge()
  }
  await engine.close()
  return disk
}

/** Everything that an engine holds, as plain data. */
async function stateOf(engine: RaftLogEngine) {
  const state: Record<number, unknown> = {}
  for (const regionId of engine.regions()) {
    const [first, last] = [engine.firstIndex(regionId), engine.lastIndex(regionId)]
    const entries = first === undefined ? [] : await engine.entries(regionId, first, last! + 1)
    state[regionId] = { first, entries: entries.map((entry) => [...entry]), values: await engine.values(regionId) }
  }
  return state
}

async function stateAt(disk: FileSystem, options: Partial<RaftEngineOptions> = {}) {
  const engine = await open(disk, options)
  const state = await stateOf(engine)
  await engine.close()
  return state
}

describe('a log that the engine wrote', () => {
  it('passes the check, and dumps every entry', async () => {
    await forSeeds(5, async (_, random) => {
      const disk = await someLog(random)
      const report = await checkLog({ fileSystem: disk }, { paths: [directory] })
      expect(report.findings.filter(({ severity }) => severity !== 'info')).toEqual([])
      expect(report.batchCount).toBeGreaterThan(20)
      const dumped = new Map<string, number[]>()
      for await (const record of dumpLog({ fileSystem: disk }, { paths: [directory], payloads: true })) {
        if (record.type !== 'entries') continue
        for (const [at, payload] of record.payloads!.entries()) {
          dumped.set(`${record.regionId} ${record.firstIndex + at}`, [...payload])
        }
      }
      const engine = await open(disk)
      for (const regionId of engine.regions()) {
        const first = engine.firstIndex(regionId)
        for (let index = first ?? 1; index <= (engine.lastIndex(regionId) ?? 0); index++) {
          expect(dumped.get(`${regionId} ${index}`)).toEqual([...(await engine.entry(regionId, index))!])
        }
      }
      await engine.close()
    })
  })

  it('is unchanged after a round-trip conversion', async () => {
    await forSeeds(5, async (_, random) => {
      const disk = await someLog(random)
      const state = await stateAt(disk)
      expect(Object.keys(state).length).toBeGreaterThan(2)
      await convertLog({ fileSystem: disk }, { paths: [directory], target: '/v1', version: 1 })
      await convertLog({ fileSystem: disk }, { paths: ['/v1'], target: '/v2', version: 2 })
      const v1 = { directory: '/v1', formatVersion: 1, recoveryMode: 'absolute-consistency' } as const
      expect(await stateAt(disk, v1)).toEqual(state)
      expect(await stateAt(disk, { directory: '/v2', recoveryMode: 'absolute-consistency' })).toEqual(state)
    })
  })

  it('opens after corruption and repair, and returns no wrong data', async () => {
    await forSeeds(25, async (seed, random) => {
      const disk = await someLog(random)
      const whole = (await stateAt(disk)) as Record<number, { first: number; entries: number[][] }>
      const files = (await disk.list(directory))
        .map(({ name }) => name)
        .filter((name) => /raftlog$|rewrite$/.test(name))
      const path = `${directory}/${files[randomBelow(random, files.length)]!}`
      const bytes = await readFile(disk, path)
      // If the header of the only file is corrupt, the directory is no longer recognizable as a log.
      const at = maxFileHeaderBytes + randomBelow(random, Math.max(bytes.length - maxFileHeaderBytes, 1))
      if (at >= bytes.length) return
      if (randomBelow(random, 2) === 0) bytes[at]! ^= 1 << randomBelow(random, 8)
      await writeFile(disk, path, randomBelow(random, 2) === 0 ? bytes : bytes.subarray(0, at))
      const deps = { fileSystem: disk }
      const onCorruption = randomBelow(random, 2) === 0 ? 'cut' : 'skip'
      const rules = [{ on: 'hole', queue: 'append', action: 'drop-existing' }] as const
      await applyRepair(deps, await planRepair(deps, { paths: [directory], onCorruption, rules }))
      const { findings } = await checkLog(deps, { paths: [directory] })
      expect(findings.filter(({ severity, code }) => severity === 'error' && code !== 'hole')).toEqual([])
      expect(await planRepair(deps, { paths: [directory], onCorruption, rules })).toEqual({
        files: [],
        quarantined: [],
        unresolved: [],
      })
      const repairedFiles = (await stateAt(disk)) as typeof whole
      for (const [regionId, { first, entries }] of Object.entries(repairedFiles)) {
        for (const [location, entry] of entries.entries()) {
          // Losing a newer file may resurrect older data, but never data that was not written.
          const text = new TextDecoder().decode(Uint8Array.from(entry))
          expect(text.startsWith(`${regionId}/${first + location} `), `seed ${seed}: ${text.slice(0, 20)}`).toBe(true)
        }
      }
    })
  })
})
