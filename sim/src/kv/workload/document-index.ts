import type { Job } from '@stratakv/kv/queue'
import type { Handle } from './handle.ts'
import { ampleAttempts, waitUntilDrained } from './jobs.ts'
import type { KvWorkload } from './workload.ts'

const editsPerDocument = 3
const maxIndexingMs = 400

/**
 * Each edit of a document enqueues a job under the document's ID, often while the previous job is running. Some job must
 * see the last edit. Documents have few edits, because a later job would hide the loss of an earlier one.
 */
export class DocumentIndex implements KvWorkload {
  readonly maxPauseMs = 1000
  /** By document, the highest revision that a completed job has read. */
  readonly #indexed = new Map<string, number>()
  /** The documents with a running job that started while the machine was healthy. */
  readonly #running = new Set<string>()
  #editCount = 0

  start(handle: Handle): void {
    handle.listen('index', { concurrency: 3, maxAttempts: ampleAttempts }, (job) => this.#index(handle, job))
  }

  step(handle: Handle): Promise<unknown> {
    const id = `document ${Math.floor(this.#editCount++ / editsPerDocument)}`
    return handle.call((request) =>
      handle.subspace<number>(request, ['documents']).transaction(async (tx) => {
        tx.set([id], ((await tx.get([id])) ?? 0) + 1)
        handle.queue(request, 'index').enqueueIn(tx, null, { id })
        // A job that was waiting at the start of the transaction may start before its commit.
        await handle.sleepUpTo(100)
      }),
    )
  }

  async check(handle: Handle): Promise<void> {
    await waitUntilDrained(handle, 'index')

    for await (const { key, value } of handle.db.subspace<number, [string]>(['documents']).list()) {
      const indexed = this.#indexed.get(key[0])
      if (indexed !== value)
        handle.machine.reportViolation(`a job was lost: ${key} has revision ${value}, but its last job saw ${indexed}`)
    }
  }

  async #index(handle: Handle, { id }: Job): Promise<void> {
    const { machine, db } = handle
    // After a fault, a handler may outlive its lease or never end.
    if (!machine.isHealthy) this.#running.clear()
    else if (this.#running.has(id)) machine.reportViolation(`two jobs with the ID "${id}" ran at once`)
    else this.#running.add(id)

    try {
      const revision = (await db.subspace<number>(['documents']).get([id])) ?? 0
      await handle.sleepUpTo(maxIndexingMs)
      this.#indexed.set(id, Math.max(revision, this.#indexed.get(id) ?? 0))
    } finally {
      this.#running.delete(id)
    }
  }
}
