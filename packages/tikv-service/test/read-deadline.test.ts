import type { RpcCall } from '@stratakv/core'
import { Context } from '@stratakv/proto/kvrpcpb'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { readDeadlines } from '../src/read-deadline.ts'

const request = { context: Context.create({ maxExecutionDurationMs: 500 }) }
const call = {} as RpcCall
const hang = () => new Promise<object>(() => {})

it('responds to a read that waits for the engine at its deadline', async () => {
  const clock = simulatedClock()
  const startedAt = clock.now()
  const response = readDeadlines(clock)('rawScan', hang)(request, call)
  expect(await clock.settle(Promise.resolve(response), 1000)).toMatchObject({
    kvs: [],
    regionError: { serverIsBusy: { reason: 'deadline is exceeded' } },
  })
  expect(clock.now() - startedAt).toBe(500)
})

it('leaves no timer after a read, and leaves writes to the scheduler', async () => {
  const clock = simulatedClock()
  const withDeadline = readDeadlines(clock)
  await withDeadline('kvGet', async () => ({}))(request, call)
  await clock.advance(0)
  clock.assertIdle()
  expect(withDeadline('kvCommit', hang)).toBe(hang)
})
