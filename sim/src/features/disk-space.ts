import { KiB, MiB, randomBelow } from '@stratakv/core'
import { isOutcomeUnknown } from '../workload/failure.ts'
import { pickLeaderStore } from './fault-actions.ts'
import { type Feature, type FeatureContext, fault } from './feature.ts'

const reserveBytes = MiB(1)

/**
 * Lowers the free disk space to just above or below `storage.reserve-space`. Below it, stores must reject new data;
 * they must accept it again once space is available.
 */
export const diskSpaceFeature: Feature = {
  name: 'disk-space',
  kind: 'faults',
  probability: 0.2,
  create(random) {
    const violations: string[] = []
    const writeTestKey = ({ cluster }: FeatureContext) =>
      cluster.addClient().client.txn((txn) => txn.put('t/space', 'value'))
    const fillAllDisks = async (context: FeatureContext) => {
      const { machines, clock } = context.cluster
      // With no space at all, nothing can be replicated, which would hide a write that has evaded the check.
      const availableBytes = randomBelow(random, 2) === 0 ? 0 : reserveBytes - KiB(64)
      for (const { disk } of machines) disk.behavior.availableBytes = availableBytes
      await clock.advance(1100)
      if (!machines.every(({ running }) => running?.node.store.diskSpace.availableBytes === availableBytes)) return
      let isAccepted = false
      void writeTestKey(context).then(() => {
        isAccepted = true
      }, isOutcomeUnknown)
      await clock.advance(500)
      if (isAccepted) violations.push('a write was accepted although all disks are below storage.reserve-space')
    }
    return {
      cluster: { config: { 'storage.reserve-space': reserveBytes } },
      faults: (context) => [
        fault('disk full', () => {
          pickLeaderStore(context).disk.behavior.availableBytes = randomBelow(random, reserveBytes)
        }),
        // With so little headroom, the bytes that a store has written since its last disk usage update soon exceed the
        // headroom, and it rejects writes until the next update.
        fault('disks nearly full', () => {
          for (const { disk } of context.cluster.machines)
            disk.behavior.availableBytes = reserveBytes + randomBelow(random, KiB(8))
        }),
        fault('all disks full', () => fillAllDisks(context)),
      ],
      async check(context) {
        await context.cluster.clock.settle(writeTestKey(context), 60_000)
        return violations
      },
    }
  },
}
