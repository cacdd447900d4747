import { type Instant, packPairs, runSteps } from '@stratakv/core'
import { expect, it } from 'vitest'
import { ScanLoop } from '../src/executor/scan-loop.ts'

it.each([
  [0, 512],
  [1 / 128, 64],
  [1, 16],
])('with %f ms per pair, settles on batches of %i', async (pairMs, expected) => {
  let now = 0
  const limits: number[] = []
  const pair = { key: Uint8Array.of(1), value: Uint8Array.of(2) }
  const next = (limit: number) => {
    now += limit * pairMs
    return limits.push(limit) > 8 ? [] : Array.from({ length: limit }, () => pair)
  }
  const clock = { now: () => now as Instant, unixMs: () => 0, after: () => ({ cancel() {} }) }
  const nextBatch = (limit: number) => packPairs(next(limit))
  const scan = { next, nextBatch, appliedIndex: () => 1, mayHaveNewerData: false, pause() {}, charge() {} }
  await runSteps(new ScanLoop(scan, clock).run({ visit: () => true, workPerPair: 1 }))
  expect(limits.at(-1)).toBe(expected)
})
