import { createClient, SnapshotTooOldError, type TikvClient } from '@stratakv/client'
import { randomBelow, type Timestamp } from '@stratakv/core'
import { pick } from '../pick.ts'
import { isOutcomeUnknown } from '../workload/failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from '../workload/workload.ts'
import { clientOptionsOf } from '../world/region-keys.ts'
import type { Feature, FeatureContext } from './feature.ts'

const keys = [...'aeimr'].map((letter) => `t/gc/${letter}`)

/**
 * Repeats earlier reads while their versions are overwritten and garbage-collected. Each read must return its original
 * result or fail.
 */
class HistoricalReadsWorkload implements Workload {
  readonly name = 'gc'
  readonly clientCount = 2
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #reads: { readonly at: Timestamp; readonly result: string }[] = []
  readonly #violations: string[] = []
  #reader!: TikvClient
  #count!: FeatureContext['count']

  /**
   * Creates the reader client. Like client-rust, it never learns the GC safe point, so reads below the safe point are
   * sent to the stores, which must reject them.
   */
  connect({ cluster, count }: FeatureContext): void {
    const { deps } = cluster.addClient()
    deps.placementDriver.gcSafePoint = async () => 0n
    deps.placementDriver.advanceTxnSafePoint = async () => 0n
    this.#reader = createClient(deps, clientOptionsOf(cluster.apiVersion))
    this.#count = count
  }

  async prepare(): Promise<void> {}

  async step({ id, client, random }: WorkloadClient): Promise<void> {
    try {
      if (id === 1 || this.#reads.length === 0) {
        // Long values are stored in the default CF instead of the write record.
        const value = String(this.counts.done).padEnd(pick(random, [0, 300]))
        await client.txn((txn) => {
          txn.delete(pick(random, keys))
          txn.put(pick(random, keys), value)
        })
        const at = await client.timestamp()
        this.#reads.push({ at, result: await this.#read(at, 'leader') })
      } else {
        const { at, result } = pick(random, this.#reads)
        const repeatedResult = await this.#read(at, randomBelow(random, 3) === 0 ? 'follower' : 'leader')
        if (repeatedResult !== result)
          this.#violations.push(`a read at ${at} returned [${result}], and later [${repeatedResult}]`)
      }
      this.counts.done++
    } catch (error) {
      if (error instanceof SnapshotTooOldError) this.#count('request below the GC safe point')
      this.counts[isOutcomeUnknown(error) ? 'unknown' : 'failed']++
    }
  }

  async check(): Promise<string[]> {
    return this.#violations
  }

  async #read(at: Timestamp, readFrom: 'leader' | 'follower'): Promise<string> {
    const values = await (await this.#reader.snapshot({ at, readFrom })).batchGet(keys)
    return values.map((value) => value && decodeUtf8(value).trim()).join()
  }
}

/**
 * Runs built-in GC with a `gc.life-time` of one second. At the end, a client sets the safe point itself, as an
 * application that manages GC would. From then on, built-in GC must not advance the safe point.
 */
export const gcFeature: Feature = {
  name: 'gc',
  kind: 'workload',
  probability: 0.12,
  // The checks of the excluded workloads read the full MVCC history, which GC would remove.
  excludes: ['changes', 'raw-changes', 'abandoned-transactions'],
  create() {
    const workload = new HistoricalReadsWorkload()
    let applicationSafePoint: Timestamp | undefined
    return {
      cluster: {
        // GC would otherwise keep every snapshot of the reader, which it takes for one of TiKV's clients.
        config: { 'gc.enable': true, 'gc.life-time': 1000, 'gc.run-interval': 1000, 'gc.snapshot-idle-timeout': 0 },
        // A store that cannot reach PD assumes that the clock skew is less than `safePointCacheIntervalMs` +
        // `maxSafePointAgeMs`: 110 s in production, 3.5 s here.
        maxWallOffsetMs: 100,
        limits: {
          'storage/src/gc-coordinator.ts#safePointCacheIntervalMs': 2000,
          'storage/src/gc/gc-worker.ts#maxSafePointAgeMs': 1500,
          'storage/src/gc/gc-worker.ts#pollIntervalMs': 1600,
        },
      },
      workloads: [workload],
      splitKeys: { txn: ['t/gc/f', 't/gc/n'] },
      prepare: (context) => workload.connect(context),
      async finish({ cluster }) {
        const { placementDriver } = cluster.addClient().deps
        for (let attempt = 1; applicationSafePoint === undefined; attempt++) {
          applicationSafePoint = await cluster.clock
            .settle(placementDriver.updateGcSafePoint(1n), 60_000)
            .catch((error) => {
              if (attempt === 5) throw error
              return undefined
            })
        }
        await cluster.clock.advance(3000)
      },
      async check({ cluster }) {
        const { gcSafePoint } = cluster.pd.gc
        return gcSafePoint === applicationSafePoint
          ? []
          : [`built-in GC moved the safe point that an application set from ${applicationSafePoint} to ${gcSafePoint}`]
      },
    }
  },
}
