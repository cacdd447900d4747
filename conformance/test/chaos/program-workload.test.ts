// @module-tag slow
import { seededRandom, systemClock } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ProgramClient } from '../../src/chaos/program-client.ts'
import { ProgramWorkload } from '../../src/chaos/program-workload.ts'
import { Workloads } from '../../src/chaos/workloads.ts'

/** Starts a workload on a program that runs `onRequest`, with the fields of each request in `id`, `operation` and `args`. */
async function startWorkload(onRequest: string) {
  const script = `console.log('ready')
    require('node:readline').createInterface(process.stdin).on('line', (line) => {
      const [id, operation, ...args] = line.split('\\t')
      ${onRequest}
    })`
  const [clock, random, fail] = [systemClock(), seededRandom(1), vi.fn()]
  const client = new ProgramClient({ command: process.execPath, args: ['-e', script] }, { clock, log: () => {}, fail })
  const workloads = new Workloads(clock, random)
  const modes = (['2pc', 'async'] as const).map((commit) => ({ lock: 'pessimistic' as const, commit }))
  const workload = new ProgramWorkload('faulty', modes, { client, workloads, clock, random })
  onTestFinished(() => workload.close())
  await workload.start()
  return { workload, history: workloads.history, fail }
}

it('a client whose transactions hang makes no progress, and their outcome is unknown', async () => {
  const { workload, history } = await startWorkload(`if (operation === 'cas') console.log(id + '\\tok\\ttrue')`)
  await vi.waitUntil(() => workload.counts.raw! > 0, 30_000)
  expect(() => workload.assertProgress(0, 'each-api')).toThrow('no txn write of the faulty client succeeded')
  await workload.close()
  expect(new Set(history.txns.map(({ outcome }) => outcome))).toEqual(new Set(['unknown']))
})

it.each([
  ['commit mode', `args[1] === 'async'`, 'no pessimistic/async write'],
  ['region', `args.some((arg) => arg.startsWith('txn0/'))`, 'no txn operation on slot 0'],
])('a client that fails in one %s does not make complete progress', async (_, isFailing, message) => {
  const { workload } = await startWorkload(
    `console.log(id + (${isFailing} ? '\\tfailed' : operation === 'append' ? '\\tok\\t1\\t2' : '\\tok\\ttrue'))`,
  )

  await vi.waitFor(() => {
    workload.assertProgress(0, 'each-api')
    expect(workload.counts.failed).toBeGreaterThan(0)
    expect(() => workload.assertProgress(0, 'each-mode-and-slot')).toThrow(message)
  }, 30_000)
})

/** Runs a client whose transactions first succeed, then fail, and then hang. @returns when each that hangs was sent */
async function runUntilHanging(successCount: number, failureCount: number): Promise<number[]> {
  const clock = simulatedClock()
  const sentAt: number[] = []
  let txnCount = 0
  const request = (_id: string, operation: string) =>
    new Promise((resolve) => {
      if (operation !== 'append') return
      if (++txnCount > successCount + failureCount) sentAt.push(clock.now())
      else resolve({ outcome: txnCount <= successCount ? 'ok' : 'failed', results: ['1', '2'] })
    })
  const client = { waitUntilReady: async () => {}, request } as unknown as ProgramClient
  const random = seededRandom(1)
  const deps = { client, workloads: new Workloads(clock, random), clock, random }
  await new ProgramWorkload('hanging', [{ lock: 'pessimistic', commit: '2pc' }], deps).start()
  await clock.advance(10 * 60_000)
  return sentAt
}

it.each([
  { successCount: 0, failureCount: 0, limit: 4 },
  { successCount: 10, failureCount: 0, limit: 14 },
  { successCount: 100, failureCount: 70, limit: 10 },
  { successCount: 100, failureCount: 100, limit: 4 },
])(
  'after $successCount commits and $failureCount failures, a client that hangs is sent $limit transactions in 10 s',
  async ({ successCount, failureCount, limit }) => {
    const sentAt = await runUntilHanging(successCount, failureCount)

    expect(sentAt.filter((time) => time < sentAt[0]! + 10_000)).toHaveLength(limit)
  },
)

it.each([0, 100])('after %i commits, a client that hangs is sent 80 transactions in all', async (successCount) => {
  expect(await runUntilHanging(successCount, 0)).toHaveLength(80)
})

it('a client that exits fails the run', async () => {
  const { fail } = await startWorkload('process.exit(3)')
  await vi.waitUntil(() => fail.mock.calls.length > 0, 30_000)
  expect(fail.mock.calls[0]![0].message).toContain('exited unexpectedly (3)')
})
