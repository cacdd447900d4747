import { cp, mkdir, rename, rm } from 'node:fs/promises'
import { type RaftLogChange, systemClock } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { createNodeFileSystem } from '@stratakv/file-io'
import { openRaftEngine, type RaftEngine, type RecoveryMode } from '@stratakv/raft-engine'
import { dataBytes, encodeEntry, toHex } from './data.ts'
import type { LogImplementation } from './implementations.ts'
import { isNotEmpty, type RegionDump } from './log-model.ts'
import type { OpenOptions, ScriptChange } from './script.ts'

/** StrataKV's Raft Engine, running in this process on real files. */
export const ourImplementation: LogImplementation = {
  name: 'ours',
  formatVersions: [1, 2],
  rewritesOnDemand: false,
  supportsAtomicGroups: true,
  atomicGroupFormatVersions: [2],
  // `node:fs` has no fallocate.
  preallocates: false,
  recoversOverwrittenTails: true,
  async run(dir, script) {
    let engine: RaftEngine | undefined
    for (const step of script) {
      if (step.type === 'open') {
        await engine?.close()
        engine = await open(dir, step.options)
        continue
      }
      assert(engine !== undefined, 'a script must start with an open step')
      switch (step.type) {
        case 'write':
          await engine.write(step.changes.map(toRaftLogChange), { sync: step.sync })
          break
        case 'purge':
          await engine.purge()
          break
        case 'crash': {
          // Simulate a crash: copy the files before closing the engine, and then restore the copy.
          const crashImage = `${dir}.left`
          await cp(dir, crashImage, { recursive: true })
          await engine.close()
          await rm(dir, { recursive: true })
          await rename(crashImage, dir)
          return
        }
        default:
          assert(false, `our engine does not support ${step.type}`)
      }
    }
    await engine?.close()
  },
  dump: (dir) => dumpWithOurEngine(dir),
}

/** Dumps the contents of a directory using our engine. */
export async function dumpWithOurEngine(dir: string, recoveryMode?: RecoveryMode): Promise<readonly RegionDump[]> {
  const engine = await open(dir, {}, recoveryMode)
  try {
    const regions: RegionDump[] = []
    for (const region of engine.regions()) regions.push(await dumpRegion(engine, region))
    return regions.filter(isNotEmpty)
  } finally {
    await engine.close()
  }
}

async function open(dir: string, options: Partial<OpenOptions>, recoveryMode?: RecoveryMode): Promise<RaftEngine> {
  const { compressionThreshold, ...rest } = options
  await mkdir(dir, { recursive: true })
  return openRaftEngine(
    { fileSystem: createNodeFileSystem(), clock: systemClock() },
    {
      directory: dir,
      ...rest,
      ...(recoveryMode === undefined ? {} : { recoveryMode }),
      ...(compressionThreshold === undefined ? {} : { batchCompressionThreshold: compressionThreshold }),
    },
  )
}

function toRaftLogChange(change: ScriptChange): RaftLogChange {
  switch (change.type) {
    case 'append': {
      const { region: regionId, firstIndex, term } = change
      const entries = change.entries.map((data, offset) => encodeEntry(term, firstIndex + offset, dataBytes(data)))
      return { type: 'append', regionId, firstIndex, entries }
    }
    case 'put':
      return { type: 'put', regionId: change.region, key: change.key, value: change.value }
    case 'delete':
      return { type: 'delete', regionId: change.region, key: change.key }
    case 'compact':
      return { type: 'compact', regionId: change.region, index: change.index }
    case 'clean':
      return { type: 'clean', regionId: change.region }
  }
}

async function dumpRegion(engine: RaftEngine, region: number): Promise<RegionDump> {
  const [first, last] = [engine.firstIndex(region), engine.lastIndex(region)]
  const payloads = first === undefined || last === undefined ? [] : await engine.entries(region, first, last + 1)
  const values = await engine.values(region)
  return {
    region,
    first: first ?? null,
    last: last ?? null,
    entries: payloads.map((payload, offset) => [first! + offset, toHex(payload)]),
    pairs: values.map(([key, value]) => [toHex(key), toHex(value)]),
  }
}
