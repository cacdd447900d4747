import type { TikvClient } from '@stratakv/client'
import type { Workload, WorkloadClient } from './workload.ts'

/**
 * Clients that only request timestamps. They need no store, so they keep sending requests to any reachable PD member
 * even when all stores are unreachable.
 */
export class TimestampWorkload implements Workload {
  readonly name = 'timestamps'
  readonly clientCount = 3
  readonly counts = { done: 0, failed: 0, unknown: 0 }

  async prepare(_client: TikvClient): Promise<void> {}

  async step({ client }: WorkloadClient): Promise<void> {
    try {
      await client.timestamp()
      this.counts.done++
    } catch {
      this.counts.failed++
    }
  }

  /** Checks nothing: `TimestampChecker` covers the timestamps of all clients. */
  async check(): Promise<string[]> {
    return []
  }
}
