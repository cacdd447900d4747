import { describe, expect, it } from 'vitest'
import { type FlowControlStatus, toFlowSeries } from '../pages/flow-control/flow-series.ts'

const backlogs = (bytes: number, files: number) => [
  { column_families: ['default'], waiting_memtables: 0, level0_files: files, pending_compaction_bytes: bytes },
  { column_families: ['write'], waiting_memtables: 0, level0_files: 1, pending_compaction_bytes: 1 },
]
const step = (time: string, bytes_per_second: number | null, bytes: number) => ({
  time,
  bytes_per_second,
  rejected_ratio: 0,
  backlogs: backlogs(bytes, 3),
  action: 'slower',
  cause: 'level 0',
  column_family: 'default',
})

describe('toFlowSeries', () => {
  it('extends to the present and keeps the last of simultaneous steps', () => {
    const flow: FlowControlStatus = {
      policy: 'adaptive',
      bytes_per_second: null,
      rejected_ratio: 0,
      backlogs: backlogs(5, 0),
      steps: [
        step('1970-01-01T00:00:01Z', 100, 10),
        step('1970-01-01T00:00:02Z', 70, 20),
        step('1970-01-01T00:00:02Z', 50, 30),
      ],
    }
    expect(toFlowSeries(flow, 9000)).toEqual({
      times: [1, 2, 9],
      bytesPerSecond: [100, 50, null],
      pendingBytes: [11, 31, 6],
      level0Files: [3, 3, 1],
    })
  })
})
