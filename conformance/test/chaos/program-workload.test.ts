// @module-tag slow
import { seededRandom, systemClock } from '@stratakv/core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ProgramClient } from '../../src/chaos/program-client.ts'
import { ProgramWorkload } from '../../src/chaos/program-workload.ts'
import { Workloads } from '../../src/chaos/workloads.ts'

/** Starts a workload on a program that runs `onRequest`, with the fields of each request in `id` and `operation`. */
async function startWorkload(onRequest: string) {
  const script = `console.log('ready')
    require('node:readline').createInterface(process.stdin).on('line', (line) => {
      const [id, operation] = line.split('\\t')
      ${onRequest}
    })`
  const [clock, random, fail] = [systemClock(), seededRandom(1), vi.fn()]
  const client = new ProgramClient({ command: process.execPath, args: ['-e', script] }, { clock, log: () => {}, fail })
  const workloads = new Workloads(clock, random)
  const modes = [{ lock: 'optimistic', commit: '2pc' }] as const
  const workload = new ProgramWorkload('faulty', modes, { client, workloads, clock, random })
  onTestFinished(() => workload.close())
  await workload.start()
  return { workload, history: workloads.history, fail }
}

it('a client whose transactions hang makes no progress, and their outcome is unknown', async () => {
  const { workload, history } = await startWorkload(`if (operation === 'cas') console.log(id + '\\tok\\ttrue')`)
  await vi.waitUntil(() => workload.counts.raw! > 0, 30_000)
  expect(() => workload.assertWritten(0)).toThrow('no txn write of the faulty client succeeded')
  await workload.close()
  expect(new Set(history.txns.map(({ outcome }) => outcome))).toEqual(new Set(['unknown']))
})

it('a client that exits fails the run', async () => {
  const { fail } = await startWorkload('process.exit(3)')
  await vi.waitUntil(() => fail.mock.calls.length > 0, 30_000)
  expect(fail.mock.calls[0]![0].message).toContain('exited unexpectedly (3)')
})
