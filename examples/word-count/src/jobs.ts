import { randomUUID } from 'node:crypto'
import type { Database } from '@stratakv/kv'

export interface Job {
  readonly text: string
  /** Set when the job is done. */
  readonly wordCount?: number
}

/** Jobs are ordered by the time from which a worker may claim them. */
type QueueKey = [availableAtMs: number, userId: string, jobId: string]

export function createJobs(db: Database, leaseMs: number) {
  const jobs = db.subspace<Job, [userId: string, jobId: string]>(['jobs'])
  const queue = db.subspace<true, QueueKey>(['queue'])

  return {
    async submit(userId: string, text: string): Promise<string> {
      const id = randomUUID()
      await db.transaction((tx) => {
        tx.in(jobs).set([userId, id], { text })
        tx.in(queue).set([tx.startedAtMs, userId, id], true)
      })
      return id
    },

    page: (userId: string, cursor: string | undefined) => jobs.page([userId], { limit: 10, cursor }),

    watch: (userId: string, signal: AbortSignal) => jobs.watch([userId], { signal }),

    /** Moves the oldest available job to the end of a lease. If its worker dies, it then becomes available again. */
    claim: () =>
      queue.transaction(async (tx) => {
        for await (const { key } of tx.list([], { end: [tx.startedAtMs + 1], limit: 1 })) {
          const [, userId, id] = key
          const lease: QueueKey = [tx.startedAtMs + leaseMs, userId, id]
          tx.delete(key)
          tx.set(lease, true)
          return { lease, job: (await tx.in(jobs).get([userId, id]))! }
        }
        return undefined
      }),

    /** Stores the result, unless another worker has claimed the job since. Returns true if it did. */
    complete: (lease: QueueKey, job: Job) =>
      queue.transaction(async (tx) => {
        if ((await tx.get(lease)) === undefined) return false
        tx.delete(lease)
        tx.in(jobs).set([lease[1], lease[2]], job)
        return true
      }),
  }
}
