import { NoSpaceError } from '@stratakv/core'
import { createMemoryRaftLog } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it, vi } from 'vitest'
import { LogWriter } from '../src/store/log-writer.ts'

it('writes no later entries of a region after a write of its log has failed', async () => {
  const engine = createMemoryRaftLog()
  vi.spyOn(engine, 'write').mockRejectedValueOnce(new NoSpaceError('/raft'))
  const onFailed = vi.fn()
  const writer = new LogWriter(engine, { poolSize: 2, clock: simulatedClock() }, { onWritten() {}, onFailed })
  for (const firstIndex of [6, 7]) {
    writer.add([{ type: 'append', regionId: 1, firstIndex, entries: [Uint8Array.of(1)] }], () => {})
    writer.flush()
  }
  await writer.drained()
  await engine.write([], { sync: true })
  expect(onFailed).toHaveBeenCalledOnce()
  // An empty log accepts any first index, so entry 7 would leave a gap that keeps the store from starting.
  expect(engine.lastIndex(1)).toBeUndefined()
})
