import { dataBytes, encodeEntry } from '@stratakv/conformance'
import { type RaftLogChange, type RaftLogEngine, systemClock } from '@stratakv/core'
import { runLoad } from './load-run.ts'
import { openEngine } from './open-engine.ts'
import type { Fill, MemoryResult, RecoverResult, Trial } from './trial.ts'

/** Size of each write batch when filling a log, as in the Rust raft-engine crate's recovery benchmark. */
const fillBatchBytes = 2 ** 20
const payloadPoolSize = 4096
const clock = systemClock()

async function main(trial: Trial): Promise<unknown> {
  const openStartedAt = clock.now()
  const { variant, options } = trial
  const engine = await openEngine(variant, clock, options)
  const openMs = clock.now() - openStartedAt
  switch (trial.type) {
    case 'load':
      return runLoad(engine, trial.load, clock)
    case 'fill':
      await fill(engine, trial.fill)
      await engine.close()
      return {}
    case 'recover': {
      const result: RecoverResult = { openMs, regions: engine.regions().length, entries: entryCount(engine) }
      await engine.close()
      return result
    }
    case 'memory': {
      const before = memoryInUse()
      await fill(engine, trial.fill)
      const after = memoryInUse()
      const result: MemoryResult = {
        entries: entryCount(engine),
        bytes: after.bytes - before.bytes,
        residentBytes: after.residentBytes - before.residentBytes,
      }
      await engine.close()
      return result
    }
  }
}

/** Interleaves the regions, so that each has entries throughout the log. */
async function fill(engine: RaftLogEngine, { regions, entryBytes, entries, seed }: Fill): Promise<void> {
  const pool = Array.from({ length: payloadPoolSize }, (_, index) => {
    return dataBytes({ kind: 'incompressible', seed: (seed + index) >>> 0, length: entryBytes })
  })
  const entriesPerWrite = Math.ceil(fillBatchBytes / entryBytes)
  const entriesPerAppend = Math.ceil(entriesPerWrite / regions)
  const entriesPerRegion = Math.ceil(entries / regions)
  for (let firstIndex = 1; firstIndex <= entriesPerRegion; firstIndex += entriesPerAppend) {
    const count = Math.min(entriesPerAppend, entriesPerRegion - firstIndex + 1)
    const changes = Array.from({ length: regions }, (_, region): RaftLogChange => {
      const payloads = Array.from({ length: count }, (_, offset) => {
        return encodeEntry(6, firstIndex + offset, pool[(region + firstIndex + offset) % payloadPoolSize]!)
      })
      return { type: 'append', regionId: region + 1, firstIndex, entries: payloads }
    })
    await engine.write(changes, { sync: false })
  }
  await engine.sync()
}

function entryCount(engine: RaftLogEngine): number {
  return engine.regions().reduce((count, region) => {
    const [first, last] = [engine.firstIndex(region), engine.lastIndex(region)]
    return first === undefined || last === undefined ? count : count + last - first + 1
  }, 0)
}

function memoryInUse(): { readonly bytes: number; readonly residentBytes: number } {
  if (globalThis.gc === undefined) throw new Error('this trial needs --expose-gc')
  // Collect twice, because objects freed by the first collection may still hold off-heap memory.
  globalThis.gc()
  globalThis.gc()
  const { heapUsed, external, rss } = process.memoryUsage()
  return { bytes: heapUsed + external, residentBytes: rss }
}

console.log(JSON.stringify(await main(JSON.parse(process.argv[2]!) as Trial)))
