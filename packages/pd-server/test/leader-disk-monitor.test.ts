import { expect, it } from 'vitest'
import { LeaderDiskMonitor } from '../src/member/leader-disk-monitor.ts'

it.each([
  { writeCount: 3, hasEvicted: true, resigns: false },
  { writeCount: 4, hasEvicted: true, resigns: true },
  { writeCount: 8, hasEvicted: false, resigns: false },
  { writeCount: 9, hasEvicted: false, resigns: true },
])('with one slow write per second: %o', ({ writeCount, hasEvicted, resigns }) => {
  const monitor = new LeaderDiskMonitor()
  for (let index = 1; index <= writeCount; index++) {
    monitor.onWriteStarted(index, 1000 * index)
    monitor.onCommitted(index, 1000 * index + 2)
    monitor.onWritten(index, 1000 * index + 200)
  }
  expect(monitor.shouldResign(() => hasEvicted)).toBe(resigns)
})
