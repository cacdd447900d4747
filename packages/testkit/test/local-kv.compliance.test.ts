import { EnginePoisonedError, emptyBytes, FileIoError, type KvEngine, type Region } from '@stratakv/core'
import { kvCompliance } from '@stratakv/core/compliance'
import { createMemoryEngine } from '@stratakv/memory'
import { LocalKv } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'

const maxEntryBytes = 64 * 1024

const regions: Record<string, Region> = {
  'the whole key space': {
    id: 2,
    startKey: emptyBytes,
    endKey: emptyBytes,
    epoch: { confVer: 1, version: 1 },
    peers: [{ id: 3, storeId: 1, role: 'voter' }],
  },
  'a range': {
    id: 7,
    startKey: Uint8Array.of(0x61),
    endKey: Uint8Array.of(0x7b),
    epoch: { confVer: 3, version: 9 },
    peers: [{ id: 8, storeId: 1, role: 'voter' }],
  },
}

const failures: Record<string, (write: () => Promise<void>) => Promise<void>> = {
  'the engine rejects writes': async () => {
    throw new EnginePoisonedError('an earlier write failed')
  },
  'the engine has the changes, and its sync fails': async (write) => {
    await write()
    throw new FileIoError('/data', 'sync', 'EIO')
  },
}

/** Makes all writes of the engine fail at `step`. Returns a function that restores them. */
function failWrites(engine: KvEngine, step: string): () => void {
  const write = engine.write.bind(engine)
  engine.write = (batch, options) => failures[step]!(() => write(batch, options))
  return () => {
    engine.write = write
  }
}

for (const [name, region] of Object.entries(regions)) {
  describe(`LocalKv over ${name}`, () => {
    kvCompliance(
      { describe, it, expect },
      {
        async create() {
          const engine = createMemoryEngine()
          const open = () => new LocalKv({ engine, storeId: 1, regions: [region], maxEntryBytes })
          let restore = () => {}
          const faults = {
            failAt(step: string) {
              restore = failWrites(engine, step)
            },
            async reopen() {
              restore()
              return open()
            },
          }
          return { kv: open(), region, entryMaxBytes: maxEntryBytes, faults, dispose: () => engine.close() }
        },
        failingSteps: Object.keys(failures),
      },
    )
  })
}
