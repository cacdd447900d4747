// @module-tag slow
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { WorkerPool, type WorkerRequest } from '../src/worker/worker-pool.ts'

const longMs = 1000

/** A pool whose requests run until the test finishes them, or their worker is killed. */
function start() {
  const clock = simulatedClock()
  const pool = new WorkerPool(clock, { script: `process.on('message', () => {})`, execArgv: [] })
  onTestFinished(() => pool.close())
  const running = new Map<string, () => void>()
  const submit = (name: string, options: Partial<WorkerRequest> = {}) => {
    const request = { timeoutMs: 600_000, signal: new AbortController().signal, statementId: name[0], ...options }
    const result = pool.use(request, (worker) =>
      new Promise<void>((resolve, reject) => {
        running.set(name, resolve)
        void worker.exited.then(reject)
      }).finally(() => running.delete(name)),
    )
    result.catch(() => {})
    return flushPromises()
  }
  const finish = (name: string) => {
    running.get(name)!()
    return flushPromises()
  }
  return { clock, submit, finish, running: () => [...running.keys()].sort() }
}

it('gives a free worker to the statement that has used the least time', async () => {
  const { clock, submit, finish, running } = start()
  for (const name of ['a1', 'a2', 'a3', 'b1']) await submit(name)
  await clock.advance(longMs)
  await submit('b2')
  await finish('b1')
  await finish('a1')
  expect(running()).toEqual(['a2', 'b2'])
})

it('gives requests of low priority one worker', async () => {
  const { submit, running } = start()
  for (const name of ['a1', 'a2', 'b1']) await submit(name, { isLowPriority: true })
  expect(running()).toEqual(['a1'])
})

it('preempts the newest long request for a short one, and runs it again later', async () => {
  const { clock, submit, finish, running } = start()
  for (const name of ['a1', 'b1', 'c1']) await submit(name)
  await clock.advance(longMs)
  await submit('d1')
  await expect.poll(running).toEqual(['a1', 'b1', 'd1'])

  await finish('d1')
  expect(running()).toEqual(['a1', 'b1'])
  await finish('a1')
  expect(running()).toEqual(['b1', 'c1'])
})
