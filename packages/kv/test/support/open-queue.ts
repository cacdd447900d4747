import { type Job, Queue } from '@stratakv/kv/queue'
import { expect, onTestFinished } from 'vitest'
import { z } from 'zod'
import { openDatabase } from '../open-database.ts'

/** Opens a queue of strings under `['jobs']`. Its `listen` collects the jobs and errors. */
export async function openQueue() {
  const opened = await openDatabase()
  const queue = new Queue(opened.db.subspace(['jobs'], { schema: z.string() }))
  const errors: unknown[] = []
  const jobs: Job<string>[] = []
  const listen = (handler: (job: Job<string>) => unknown, options: object = {}) => {
    const consumer = queue.listen((job) => jobs.push(job) && handler(job), {
      onError: (error) => errors.push(error),
      ...options,
    })
    onTestFinished(() => consumer.close({ timeoutMs: 0 }))
    return consumer
  }
  const drained = () => expect.poll(() => queue.count(), { interval: 10 }).toBe(0)
  return { ...opened, queue, errors, jobs, listen, drained, payloads: () => jobs.map(({ payload }) => payload) }
}
