import { composeTimestamp } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import { GetRequest } from '@stratakv/proto/kvrpcpb'
import { pick } from '../pick.ts'
import { DirectRequestSender } from '../world/direct-request-sender.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

/**
 * Client 1 reads at timestamps that PD has not allocated yet, which our client refuses but others send. The other
 * clients commit transactions, and must see each commit in their next snapshot.
 */
export class FutureReadsWorkload implements Workload {
  readonly name = 'future-reads'
  readonly clientCount = 3
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #violations: string[] = []
  #sequence = 0
  #sender!: DirectRequestSender

  connect(cluster: SimulatedCluster): void {
    this.#sender = new DirectRequestSender(cluster)
  }

  async prepare(): Promise<void> {}

  async step({ id, client, random }: WorkloadClient): Promise<void> {
    try {
      if (id === 1) {
        const futureTs = (await client.timestamp()) + composeTimestamp(pick(random, [20, 200, 200, 3_600_000]), 0)
        for (const key of [...keysOf(2), ...keysOf(3)]) {
          const request = GetRequest.create({ key: this.#sender.encodeKey(key), version: futureTs })
          await this.#sender.send(key, tikvMethods.kvGet, request)
        }
      } else {
        const keys = keysOf(id).slice(pick(random, [0, 1]))
        const value = String(++this.#sequence)
        await client.txn((txn) => {
          for (const key of keys) txn.put(key, value)
        })
        for (const key of keys) {
          const seen = await (await client.snapshot()).get(key)
          if (seen === undefined || decodeUtf8(seen) !== value) {
            this.#violations.push(`${key} was read as ${seen && decodeUtf8(seen)} after ${value} was committed`)
          }
        }
      }
      this.counts.done++
    } catch (error) {
      this.counts[isOutcomeUnknown(error) ? 'unknown' : 'failed']++
    }
  }

  async check(): Promise<string[]> {
    return this.#violations
  }
}

const keysOf = (id: number): string[] => [`t/future/a${id}`, `t/future/z${id}`]
