import type { Job } from '@stratakv/kv/queue'
import type { Machine } from '../world/machine.ts'
import type { Handle } from './handle.ts'
import { waitUntilDrained } from './jobs.ts'
import type { KvWorkload } from './workload.ts'

const healthyJobCount = 5
const maxInterruptions = 6
const deadLetterTimeoutMs = 120_000

type Payload = 'poison' | 'healthy'

/** On request, enqueues a job that kills its process among healthy ones. It must become a dead letter, and the others only at the limit. */
export class PoisonJobs implements KvWorkload {
  readonly maxPauseMs = 500
  /** The ID of the poison job, until it is a dead letter and the healthy jobs have completed. */
  #poisonId: string | undefined
  #crashCount = 0
  readonly #completed = new Set<string>()

  /** Resolves when the crashes are over. */
  inject(machine: Machine): Promise<void> {
    this.#poisonId = `poison ${machine.nextId()}`
    this.#crashCount = 0
    this.#completed.clear()

    const goal = 'a poison job to become a dead letter, and the jobs beside it to complete'
    return machine.waitFor(goal, () => this.#poisonId === undefined, deadLetterTimeoutMs)
  }

  start(handle: Handle): void {
    handle.listen<Payload>('poison', { concurrency: 8, maxAttempts: 1, maxInterruptions }, (job) =>
      this.#run(handle, job),
    )
  }

  async step(handle: Handle): Promise<void> {
    const poisonId = this.#poisonId
    if (poisonId === undefined) return

    await handle.call(async (request) => {
      const queue = handle.queue<Payload>(request, 'poison')
      await handle.db.transaction(async (tx) => {
        if (await tx.get(['injected', poisonId])) return
        tx.set(['injected', poisonId], true)

        const position = handle.randomBelow(healthyJobCount + 1)
        for (let index = 0; index <= healthyJobCount; index++) {
          if (index === position) queue.enqueueIn(tx, 'poison', { id: poisonId })
          else queue.enqueueIn(tx, 'healthy')
        }
      })

      const isDrained = (await queue.count()) === 0
      for await (const { id, payload, interruptions, error } of queue.deadLetters()) {
        if (interruptions !== maxInterruptions)
          handle.machine.reportViolation(`a job became a dead letter after ${interruptions} interruptions: ${error}`)
        if (payload === 'healthy') await queue.retry(id)
        if (id === this.#poisonId && isDrained && this.#completed.size === healthyJobCount) this.#poisonId = undefined
      }
    })
  }

  check(handle: Handle): Promise<void> {
    return waitUntilDrained(handle, 'poison')
  }

  async #run(handle: Handle, { id, payload }: Job<Payload>): Promise<void> {
    const { machine, process } = handle
    await handle.sleepUpTo(payload === 'poison' ? 50 : 200)
    if (payload === 'healthy') return void this.#completed.add(id)

    machine.logger.info(`${id} kills process ${process.pid}`)
    machine.count('crashes by poison jobs')
    if (++this.#crashCount > maxInterruptions) machine.reportViolation(`${id} has killed ${this.#crashCount} processes`)
    await new Promise(() => process.clock.immediate(() => process.kill()))
  }
}
