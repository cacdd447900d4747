import type { Job } from '@stratakv/kv/queue'
import type { Outcome } from '../world/machine.ts'
import type { Handle } from './handle.ts'
import { inRequest } from './request.ts'
import type { KvWorkload } from './workload.ts'

interface Payload {
  id: number
  readonly failsOnce: boolean
}

/** So many that faults alone make no dead letter. */
export const ampleAttempts = 100

/**
 * All handles produce and consume the jobs of one queue, and every acknowledged job must complete. Each handle is also
 * the only consumer of another queue, so that other consumers cannot hide that it has stopped.
 */
export class Jobs implements KvWorkload {
  readonly maxPauseMs = 1000
  readonly #outcomes = new Map<number, Outcome>()
  readonly #completed = new Set<number>()

  start(handle: Handle): void {
    const options = { concurrency: 1 + handle.randomBelow(4), maxAttempts: ampleAttempts }
    for (const name of ['jobs', handle.name]) handle.listen<Payload>(name, options, (job) => this.#run(handle, job))
  }

  async step(handle: Handle): Promise<void> {
    const id = handle.machine.nextId()
    // Nobody consumes a handle's own queue after it has closed, so those jobs may remain.
    if (handle.randomBelow(4) === 0) await enqueue(handle, handle.name, id)
    else this.#outcomes.set(id, await enqueue(handle, 'jobs', id))
  }

  async checkProgress(handle: Handle): Promise<void> {
    const id = handle.machine.nextId()
    await enqueue(handle, handle.name, id)
    await handle.machine.waitFor(`the consumer of ${handle.name}`, () => this.#completed.has(id))
  }

  async check(handle: Handle): Promise<void> {
    await waitUntilDrained(handle, 'jobs')

    for (const [id, outcome] of this.#outcomes) {
      const isCompleted = this.#completed.has(id)
      if (outcome === 'done' && !isCompleted) handle.machine.reportViolation(`job ${id} was lost`)
      if (outcome === 'failed' && isCompleted) handle.machine.reportViolation(`job ${id} ran although enqueue failed`)
    }
  }

  async #run(handle: Handle, { payload, attempt }: Job<Payload>): Promise<void> {
    if (payload.id < 0) handle.machine.reportViolation('a job has a payload that was changed after enqueue')

    // Some jobs need a renewal of their lease.
    await handle.sleepUpTo(handle.randomBelow(10) === 0 ? 1500 : 100)
    if (payload.failsOnce && attempt === 1) throw new Error('the first attempt fails')
    this.#completed.add(payload.id)
  }
}

function enqueue(handle: Handle, queueName: string, id: number): Promise<Outcome> {
  return handle.call((request) => {
    const payload = { id, failsOnce: handle.randomBelow(5) === 0 }
    const options = { delayMs: handle.randomBelow(4) === 0 ? 500 : 0, id: id % 2 === 0 ? `job ${id}` : undefined }
    const enqueued = handle.queue<Payload>(request, queueName).enqueue(payload, options)

    payload.id = -1
    options.delayMs = 2 ** 40
    return enqueued
  })
}

export function waitUntilDrained(handle: Handle, queueName: string): Promise<void> {
  return inRequest(handle.machine, (request) => {
    const queue = handle.queue(request, queueName)
    return handle.machine.waitFor(`the queue "${queueName}" to drain`, async () => (await queue.count()) === 0)
  })
}
