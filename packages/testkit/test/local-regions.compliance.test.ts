import { emptyBytes, type Region } from '@stratakv/core'
import { kvCompliance, regionObserverCompliance } from '@stratakv/core/compliance'
import { createMemoryEngine } from '@stratakv/memory'
import { flushPromises, LocalRegions } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'

const t = { describe, it, expect }
const entryMaxBytes = 64 * 1024
const region: Region = {
  id: 2,
  startKey: emptyBytes,
  endKey: emptyBytes,
  epoch: { confVer: 1, version: 1 },
  peers: [{ id: 3, storeId: 1, role: 'voter' }],
}

function open() {
  const engine = createMemoryEngine()
  const regions = new LocalRegions({ engine, storeId: 1, regions: [region], maxEntryBytes: entryMaxBytes })
  return { engine, regions }
}

describe('LocalRegions', () => {
  kvCompliance(t, {
    async create() {
      const { engine, regions } = open()
      return { kv: regions, region, entryMaxBytes, dispose: () => engine.close() }
    },
  })

  regionObserverCompliance(t, {
    async create() {
      const { engine, regions } = open()
      let nextId = 10
      return {
        region,
        kv: regions,
        otherStoreKv: regions.otherStore,
        observe: (observer) => regions.observe(observer),
        advance: flushPromises,
        settle: (promise) => promise,
        transferAway: (id) => regions.transferAway(id),
        failTransfer: (id) => regions.failTransfer(id),
        winLeadership: (id) => regions.winLeadership(id),
        split: (id, splitKey) => regions.split(id, splitKey, { regionId: nextId++, peerIds: [nextId++] }),
        merge: (source, target) => regions.merge(source, target),
        restore: (id, changes) => regions.restore(id, changes),
        readEngine: (key) => engine.get('default', key),
        dispose: () => engine.close(),
      }
    },
  })
})
