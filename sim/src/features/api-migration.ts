import { randomBelow } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'
import { toV2Key } from '../../../packages/api-migration/src/v1-key.ts'
import { pick } from '../pick.ts'
import { ApiMigrationWorkload } from '../workload/api-migration.ts'
import type { Feature } from './feature.ts'
import { workloadFeatures } from './workloads.ts'

const splitKeys = ['b', 'g/2', 'n', 'u']
const maxFinishMs = 120_000

/**
 * Runs the API V2 migration concurrently with writes, transactions and faults. The migration must end once the faults
 * are healed.
 */
export const apiMigrationFeature: Feature = {
  name: 'api-migration',
  kind: 'workload',
  probability: 0.15,
  // Other workloads assume a fixed API version, and their transactions would block the migration.
  excludes: ['api-v2', 'disk-space', 'gc', ...workloadFeatures.map(({ name }) => name)],
  create(random, enabled) {
    const workload = new ApiMigrationWorkload(random)
    return {
      cluster: {
        limits: {
          'api-migration/src/migration-steps.ts#minV1IdleSeconds': 1,
          'api-migration/src/migration-runner.ts#idlePollIntervalMs': 200,
          'api-migration/src/migration-runner.ts#reportIntervalMs': 200,
        },
      },
      workloads: [workload],
      splitKeys: { raw: splitKeys },
      prepare: ({ cluster }) => workload.connect(cluster),
      tick({ cluster: { pd }, count }) {
        if (!enabled.has('splits') || randomBelow(random, 10) > 0) return
        const key = encodeBytes(toV2Key(new TextEncoder().encode(pick(random, splitKeys))))
        const region = pd.regions.byKey(key)?.region
        if (region !== undefined && pd.coordinator.split(region.id, 'use-keys', [key])) count('split of migrated keys')
      },
      async finish({ cluster: { clock, machines, pdMachines }, count }) {
        count(`migration at "${workload.stage}" after the last fault`)
        const deadline = clock.now() + maxFinishMs
        while (workload.stage !== 'finished' && workload.stage !== 'rejected') {
          if (clock.now() >= deadline) throw new Error(`the migration is stuck at "${workload.stage}"`)
          for (const machine of [...machines, ...pdMachines]) if (machine.failures.length > 0) void machine.start()
          await clock.advance(200)
        }
        count(`migration ${workload.stage}`)
      },
    }
  },
}
