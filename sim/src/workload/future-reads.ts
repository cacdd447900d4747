import { composeTimestamp, randomBelow } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import { BatchRollbackRequest, CheckTxnStatusRequest, GetRequest, ScanLockRequest } from '@stratakv/proto/kvrpcpb'
import { pick } from '../pick.ts'
import { DirectRequestSender } from '../world/direct-request-sender.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

/** Two counters in different regions. */
const keys = ['t/future/a', 't/future/z']

/**
 * Client 1 uses timestamps that PD has not issued yet, which our client refuses but others send: it reads, pushes locks
 * and tries to leave rollback records. The other clients increment shared counters in every commit mode. No two increments may
 * return the same value, and each must be in the next snapshot.
 */
export class FutureReadsWorkload implements Workload {
  readonly name = 'future-reads'
  readonly clientCount = 4
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #violations: string[] = []
  readonly #acknowledged = new Set<string>()
  #sender!: DirectRequestSender

  connect(cluster: SimulatedCluster): void {
    this.#sender = new DirectRequestSender(cluster)
  }

  async prepare(): Promise<void> {}

  async step(caller: WorkloadClient): Promise<void> {
    try {
      await (caller.id === 1 ? this.#useFutureTimestamp(caller) : this.#increment(caller))
      this.counts.done++
    } catch (error) {
      this.counts[isOutcomeUnknown(error) ? 'unknown' : 'failed']++
    }
  }

  async check(): Promise<string[]> {
    return this.#violations
  }

  async #useFutureTimestamp({ client, random }: WorkloadClient): Promise<void> {
    const currentTs = await client.timestamp()
    const version = currentTs + composeTimestamp(pick(random, [20, 200, 200, 3_600_000]), 0)
    const name = pick(random, keys)
    const key = this.#sender.encodeKey(name)
    await this.#sender.send(name, tikvMethods.kvGet, GetRequest.create({ key, version }))

    const scan = ScanLockRequest.create({ startKey: key, maxVersion: version, limit: 1 })
    const [lock] = (await this.#sender.send(name, tikvMethods.kvScanLock, scan))?.locks ?? []
    if (lock !== undefined) {
      const check = { primaryKey: lock.primaryLock, lockTs: lock.lockVersion, callerStartTs: version, currentTs }
      await this.#sender.send(name, tikvMethods.kvCheckTxnStatus, CheckTxnStatusRequest.create(check))
    }

    // A store should reject this. Otherwise the record blocks the key until PD reaches it, so it must be rare.
    if (randomBelow(random, 8) > 0) return
    const rollback = BatchRollbackRequest.create({ keys: [key], startVersion: version })
    await this.#sender.send(name, tikvMethods.kvBatchRollback, rollback)
  }

  async #increment({ client, random }: WorkloadClient): Promise<void> {
    const chosen = pick(random, [keys, keys.slice(0, 1), keys.slice(1)])
    const isFast = randomBelow(random, 4) > 0
    const options = { lockAfterConflicts: 1, lockTtlMs: 3000, asyncCommit: isFast, onePhaseCommit: isFast }
    const values = await client.txn(async (txn) => {
      const next = await Promise.all(chosen.map(async (key) => parseCount(await txn.get(key)) + 1))
      for (const [index, key] of chosen.entries()) txn.put(key, String(next[index]))
      return next
    }, options)

    for (const [index, key] of chosen.entries()) {
      const result = `${key} was incremented to ${values[index]}`
      if (this.#acknowledged.has(result)) this.#violations.push(`${result} twice`)
      this.#acknowledged.add(result)
    }
    const snapshot = await client.snapshot()
    for (const [index, key] of chosen.entries()) {
      const seen = parseCount(await snapshot.get(key))
      if (seen < values[index]!)
        this.#violations.push(`${key} was read as ${seen} after ${values[index]} was committed`)
    }
  }
}

const parseCount = (value: Uint8Array | undefined): number => (value === undefined ? 0 : Number(decodeUtf8(value)))
