import { transportCompliance } from '@stratakv/core/compliance'
import { InProcessNetwork, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'

const maxQueueCount = 64
const maxSnapshotCount = 4

transportCompliance(
  { describe, it, expect },
  {
    maxQueueCount,
    maxSnapshotCount,
    async create() {
      const clock = simulatedClock()
      const network = new InProcessNetwork({ clock }, { maxQueueCount, maxSnapshotCount })
      return {
        connect: async (storeId) => network.connect(storeId),
        settle: () => clock.advance(0),
        advance: (ms) => clock.advance(ms),
        dispose: async () => clock.assertIdle(),
      }
    },
  },
)
