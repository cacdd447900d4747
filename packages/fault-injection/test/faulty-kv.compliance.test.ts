import { emptyBytes, type Region } from '@stratakv/core'
import { kvCompliance } from '@stratakv/core/compliance'
import { createMemoryEngine } from '@stratakv/memory'
import { LocalKv } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { FaultInjectingKv } from '../src/fault-injecting-kv.ts'

const entryMaxBytes = 64 * 1024
const region: Region = {
  id: 2,
  startKey: emptyBytes,
  endKey: emptyBytes,
  epoch: { confVer: 1, version: 1 },
  peers: [{ id: 3, storeId: 1, role: 'voter' }],
}

describe('a FaultInjectingKv without faults', () => {
  kvCompliance(
    { describe, it, expect },
    {
      async create() {
        const engine = createMemoryEngine()
        const local = new LocalKv({ engine, storeId: 1, regions: [region], maxEntryBytes: entryMaxBytes })
        const kv = new FaultInjectingKv(local, 1, () => undefined)
        return { kv, region, entryMaxBytes, dispose: () => engine.close() }
      },
    },
  )
})
