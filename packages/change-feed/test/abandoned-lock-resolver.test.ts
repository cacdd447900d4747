import { emptyBytes, type Region, type Timestamp } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { AbandonedLockResolver } from '../src/abandoned-lock-resolver.ts'

it('resolves every region with lasting locks, although one hangs and another keeps failing', async () => {
  const clock = simulatedClock()
  const [hanging, failing, untracked, busy] = [0, 1, 2, 3]
  const regions = Array.from({ length: 40 }, (_, id): Region => {
    return { id, startKey: emptyBytes, endKey: emptyBytes, epoch: { confVer: 1, version: 1 }, peers: [] }
  })
  const calls = regions.map((): Timestamp[] => [])
  const warnings: string[] = []
  let latest = 10n
  const resolver = new AbandonedLockResolver({
    clock,
    logger: { warn: (message) => void warnings.push(message) },
    placementDriver: { timestamps: async () => 1000n },
    timestamps: {
      *lockedRegions() {
        latest++
        for (const region of regions) {
          const startTimestamps = new Set(region.id === busy ? [latest] : [5n, 7n, latest])
          yield { region, startTimestamps: region.id === untracked ? undefined : startTimestamps }
        }
      },
    },
    async resolveLocks({ id }, maxTs) {
      calls[id]!.push(maxTs)
      if (id === hanging) await new Promise(() => {})
      if (id === failing) throw new Error('no leader')
    },
  })
  await clock.advance(7000)
  resolver.close()
  expect(calls).toEqual([[7n], [7n, 7n], [1000n, 1000n], [], ...Array(36).fill([7n, 7n])])
  expect(warnings).toHaveLength(1)
  clock.assertIdle()
})
