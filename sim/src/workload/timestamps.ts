import type { TikvClient } from '@stratakv/client'
import type { Workload, WorkloadClient } from './workload.ts'

/**
 * Clients that only request timestamps, so they keep going when no store is reachable, against whichever PD member they
 * can reach.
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
