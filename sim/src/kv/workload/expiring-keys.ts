import { ChangesExpiredError } from '@stratakv/client'
import { physicalMs, type Timestamp } from '@stratakv/core'
import type { Handle } from './handle.ts'
import type { KvWorkload } from './workload.ts'

const maxTtlMs = 800
/** A key that is committed after its own expiry may wait for the sweeper's full scan, once a minute. */
const sweepTimeoutMs = 90_000

/** Sets keys with a TTL. Each must be readable until its expiry and never after it, and the sweeper must delete it. */
export class ExpiringKeys implements KvWorkload {
  readonly maxPauseMs = 800
  /** The acknowledged keys whose deletion has not been seen yet, each with a timestamp before its write. */
  readonly #unswept = new Map<unknown, Timestamp>()

  step(handle: Handle): Promise<unknown> {
    return handle.call(async (request) => {
      const { id } = request
      const report = (problem: string) => handle.machine.reportViolation(`key ${id} with a TTL ${problem}`)
      const keys = handle.subspace<{ id: number }>(request, ['expiring'])
      const { timestamp } = await keys.snapshot()

      const ttlMs = 1 + handle.randomBelow(maxTtlMs)
      const value = { id }
      const written = keys.set([id], value, { ttlMs })
      value.id = -1
      await written
      this.#unswept.set(id, timestamp)

      // TTLs count by PD's clock, which is ahead of the machine's after a restart.
      const minExpiryMs = physicalMs(timestamp) + ttlMs
      const maxExpiryMs = physicalMs((await keys.snapshot()).timestamp) + ttlMs
      await handle.sleepUpTo(maxTtlMs)

      const machineMs = handle.process.clock.unixMs()
      const snapshot = await keys.snapshot()
      const readAtMs = Math.max(machineMs, physicalMs(snapshot.timestamp))
      const stored = await snapshot.get([id])
      if (!stored && readAtMs < minExpiryMs) report(`was missing ${minExpiryMs - readAtMs} ms before its expiry`)
      if (stored && readAtMs >= maxExpiryMs) report(`was read ${readAtMs - maxExpiryMs} ms after its expiry`)
      if (stored && stored.id !== id) report('has a value that was changed after the call')
    })
  }

  async checkProgress(handle: Handle): Promise<void> {
    const { machine, process } = handle
    if (process !== machine.disk.owner) return
    await machine.expectProgress(`the sweeper of ${handle.name}`, this.#awaitDeletions(handle), sweepTimeoutMs)
  }

  /** Only a watch can tell a deleted key from an expired one. */
  async #awaitDeletions({ db, machine }: Handle): Promise<void> {
    while (this.#unswept.size > 0) {
      const [from] = [...this.#unswept.values()].sort((left, right) => Number(left - right))
      try {
        for await (const { key, value } of db.watch(['expiring'], { from })) {
          if (value === undefined && this.#unswept.delete(key[1])) machine.count('swept keys')
          if (this.#unswept.size === 0) return
        }
        throw new Error('the watch of the keys with a TTL ended silently')
      } catch (error) {
        // A full disk keeps only one second of history, so earlier deletions can no longer be seen.
        if (!(error instanceof ChangesExpiredError)) throw error
        for (const [id, timestamp] of this.#unswept) if (timestamp < error.safePoint) this.#unswept.delete(id)
      }
    }
  }
}
