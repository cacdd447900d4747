import { kvCompliance } from '@stratakv/core/compliance'
import { createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import { DiskSpaceGuard, prepareRegions, RaftKv, type RaftStore } from '../src/index.ts'
import { failAt, failingSteps } from './failing-engines.ts'
import { openSingleStore, wholeRegion } from './store-fixture.ts'

const entryMaxBytes = 64 * 1024

describe('RaftKv over a region with one voter', () => {
  kvCompliance(
    { describe, it, expect },
    {
      async create() {
        const [engine, logEngine] = [createMemoryEngine(), createMemoryRaftLog()]
        const region = wholeRegion([{ id: 3, storeId: 1, role: 'voter' }])
        await prepareRegions(engine, [region])
        let store: RaftStore
        const open = async () => {
          store = await openSingleStore(engine, logEngine)
          await store.waitForSoleVoterLeaders()
          return new RaftKv(
            { store, diskSpace: new DiskSpaceGuard({ reserveBytes: 0 }) },
            { raftEntryMaxBytes: entryMaxBytes },
          )
        }
        const kv = await open()
        let repair = () => {}
        const faults = {
          failAt(step: string) {
            repair = failAt(step, { engine, logEngine })
          },
          async reopen() {
            await store.close()
            repair()
            return open()
          },
        }
        const dispose = async () => {
          await store.close()
          await logEngine.close()
          await engine.close()
        }
        return { kv, region, entryMaxBytes, faults, dispose }
      },
      failingSteps,
    },
  )
})
