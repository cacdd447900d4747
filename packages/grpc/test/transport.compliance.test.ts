// @module-tag slow
import { systemRandom } from '@stratakv/core'
import { transportCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { StoreNetwork } from './store-network.ts'

describe('stores over gRPC on loopback', () => {
  const limits = { maxQueueCount: 64, maxSnapshotCount: 2 }
  transportCompliance(
    { describe, it, expect },
    {
      ...limits,
      async create() {
        const network = new StoreNetwork(systemRandom(), {
          maxQueueCount: limits.maxQueueCount,
          maxConcurrentSnapshotSends: limits.maxSnapshotCount,
        })
        return {
          connect: (storeId) => network.connect(storeId),
          settle: () => network.settle(),
          advance: (ms) => network.clock.advance(ms),
          dispose: () => network.close(),
        }
      },
    },
  )
})
