import { describe, expect, it } from 'vitest'
import { slowLogEntries } from '../pages/slow/slow-log.ts'

const waits = { latches_ms: 0, snapshot_ms: 0, read_ms: 0, flow_control_ms: 0, log_ms: 0 }
const command = { unix_ms: 1000, command: 'raw_put', region_id: 2, duration_ms: 1000 }

function breakdownOf(parts: Partial<typeof waits> | null, name = 'raw_put'): string {
  const slow = { command_threshold_ms: 1, stall_threshold_ms: 1, stalls: [] }
  const [date] = slowLogEntries({
    ...slow,
    commands: [{ ...command, command: name, waits: parts && { ...waits, ...parts } }],
  })
  return date!.breakdown
}

describe('slowLogEntries', () => {
  it('lists the stages, longest first', () => {
    expect(breakdownOf({ log_ms: 600, latches_ms: 380, snapshot_ms: 10 })).toBe(
      '600 ms for Raft replication, 380 ms for latches',
    )
  })

  it('attributes the remainder to the CPU', () => {
    expect(breakdownOf({ log_ms: 20 })).toBe('980 ms for CPU')
    expect(breakdownOf(null)).toBe('reads, or waiting for the CPU')
  })

  it('attributes the remainder of a pessimistic lock request to lock waits', () => {
    expect(breakdownOf(null, 'kv_pessimistic_lock')).toBe('lock waits')
    expect(breakdownOf({ log_ms: 100 }, 'kv_pessimistic_lock')).toBe(
      '900 ms for lock waits, 100 ms for Raft replication',
    )
  })
})
