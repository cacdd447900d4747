import type { StoreStats } from '@stratakv/core'
import { storeStatsFromMessage, storeStatsToMessage } from '@stratakv/proto/internal'
import { StoreStats as StoreStatsMessage } from '@stratakv/proto/pdpb'
import { expect, it } from 'vitest'

const stats: StoreStats = {
  storeId: 4,
  capacityBytes: 1000,
  availableBytes: 600,
  usedBytes: 300,
  regionCount: 7,
  isBusy: true,
  bytesWritten: 11,
  keysWritten: 12,
  bytesRead: 13,
  keysRead: 14,
  intervalStart: 1_700_000_000,
  intervalEnd: 1_700_000_010,
  hotReads: [{ regionId: 2, bytesRead: 90_000, keysRead: 7 }],
  slowScore: 80,
  commitLatencyMs: 12.345,
  loopDelayMs: 0.5,
  reserveBytes: 100,
  hasFailed: true,
  failureCode: 'ENGINE_CORRUPTION',
  diskErrno: 'EROFS',
  lostDirectory: 'raft-engine',
  isThrottled: true,
  unixMs: 1_700_000_010_123,
  release: '1.2.0-rc.1',
  pdMemberId: Number.MAX_SAFE_INTEGER,
  probes: { 1: true, 5: false },
  slowProbes: [1],
  sendingSnapshotCount: 1,
  receivingSnapshotCount: 2,
  applyingSnapshotCount: 3,
  startTimestamp: 1_600_000_000,
}

it('a store heartbeat round-trips', () => {
  const bytes = StoreStatsMessage.encode(storeStatsToMessage(stats))
  expect(storeStatsFromMessage(StoreStatsMessage.decode(bytes))).toEqual(stats)
})

it('a latency that was not measured is not 0', () => {
  const { commitLatencyMs, loopDelayMs, ...rest } = stats
  expect(storeStatsFromMessage(storeStatsToMessage(rest))).toEqual(rest)
})
