import type { Peer, StoreId } from '@stratakv/core'
import { beforeEach, expect, it } from 'vitest'
import { FailureDetector, ticksPerTimeout } from '../src/health/failure-detector.ts'
import type { LivenessReport } from '../src/index.ts'
import { wholeRegion } from './store-fixture.ts'

const timeoutMs = 2000
const storeIds = new Set([1, 2, 3])
const region = wholeRegion([...storeIds].map((storeId): Peer => ({ id: 100 + storeId, storeId, role: 'voter' })))

/** The detector of store 1. Store 3 is the one that fails. */
let detector: FailureDetector

function receive(from: StoreId, fields: Partial<LivenessReport> = {}): void {
  detector.onReport({ from, to: 1, state: 'normal', timeoutMs, silentStoreIds: [], ...fields })
}

/** Lets ticks pass, after each of which store 2 reports. */
function tick(count: number, ofStore2: Partial<LivenessReport> = {}): void {
  for (let index = 0; index < count; index++) {
    detector.tick(storeIds)
    receive(2, ofStore2)
  }
}

beforeEach(() => {
  detector = new FailureDetector(1, timeoutMs)
  tick(1)
  receive(3)
})

it('suspects a store after a whole timeout of silence, reports that, and trusts it again with any message', () => {
  tick(ticksPerTimeout)
  expect(detector.livenessOf(3)).toBe('normal')
  tick(1)
  expect(detector.livenessOf(3)).toBe('silent')
  expect(detector.report('normal')).toContainEqual({ from: 1, to: 2, state: 'normal', timeoutMs, silentStoreIds: [3] })
  detector.onMessage(3)
  expect(detector.livenessOf(3)).toBe('normal')
})

it('does not suspect a store whose connection has broken but whose reports still arrive', () => {
  detector.onDisconnected(3)
  tick(1)
  receive(3)
  tick(ticksPerTimeout)
  expect(detector.suspects(3)).toBe(false)
})

it('gives a store with a longer timeout that long', () => {
  receive(3, { timeoutMs: 15 * timeoutMs })
  tick(15 * ticksPerTimeout)
  expect(detector.suspects(3)).toBe(false)
  tick(1)
  expect(detector.suspects(3)).toBe(true)
})

it('lets a store fail only when a quorum suspects it', () => {
  tick(ticksPerTimeout + 1)
  expect(detector.hasFailed(3, region)).toBe(false)
  tick(1, { silentStoreIds: [3] })
  expect(detector.hasFailed(3, region)).toBe(true)
})

it('does not count a voter that could not persist its vote', () => {
  receive(3, { state: 'stalled' })
  expect(detector.hasFailed(3, region), 'stores 1 and 2 can vote').toBe(true)
  receive(2, { state: 'stalled' })
  expect(detector.hasFailed(3, region), 'store 2 is stalled too').toBe(false)
  receive(2)
  detector.report('stalled')
  expect(detector.hasFailed(3, region), 'this store is stalled too').toBe(false)
})

it('after its own pause, ignores the reports that call it silent unless they go on', () => {
  receive(3, { silentStoreIds: [1, 2] })
  tick(1)
  expect(detector.hasFailed(3, region)).toBe(false)
  tick(1)
  expect(detector.livenessOf(3)).toBe('deaf')
  expect(detector.hasFailed(3, region)).toBe(true)
})

it('does not report a deaf store as silent, or two stores would keep suspecting each other', () => {
  receive(3, { silentStoreIds: [1] })
  tick(2)
  expect(detector.report('normal')[0]!.silentStoreIds).toEqual([])
})

it('never suspects a store of version 0.2.0, which sends no reports', () => {
  detector.onLegacyMessage(3)
  tick(10 * ticksPerTimeout)
  expect(detector.livenessOf(3)).toBe('unknown')
  expect(detector.isAvailable(3)).toBe(false)
})

it('stops reporting to a store with which it shares no region', () => {
  detector.tick(new Set([1, 2]))
  expect(detector.report('normal').map(({ to }) => to)).toEqual([2])
})
