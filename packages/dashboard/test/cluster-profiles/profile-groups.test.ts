import type { ProfileEntry } from '@stratakv/profiler'
import { describe, expect, it } from 'vitest'
import {
  groupDetailReport,
  groupReports,
  listTargetProfiles,
  type StoreProfileList,
} from '../../src/cluster-profiles/profile-groups.ts'

const hour = 3_600_000
const minute = 60_000

function entry(unixMs: number, more: Partial<ProfileEntry> = {}): ProfileEntry {
  return { kind: 'cpu', thread: 'main', unixMs, durationMs: minute, state: 'finished', byteCount: 1, ...more }
}

const storeOf = (id: number, profiles: readonly ProfileEntry[], failure?: string): StoreProfileList => {
  return { id, address: `10.0.0.${id}:20160`, profiles, ...(failure && { failure }) }
}

describe('profiles of a cluster', () => {
  it('are grouped by interval, the newest first', () => {
    const heap = entry(minute, { kind: 'heap', durationMs: 0 })
    const flush = entry(minute, { thread: 'flush', state: 'failed', reason: 'the worker has ended' })
    const skipped = entry(0, { state: 'skipped', reason: 'overload' })
    const groups = groupReports(
      listTargetProfiles([storeOf(1, [entry(minute), flush, heap, entry(0)]), storeOf(2, [skipped, entry(minute)])]),
    )
    expect(groups).toMatchObject([
      { ts: 60, profile_duration_secs: 60, state: 'finished', component_num: { tikv: 2, pd: 0 } },
      { ts: 0, state: 'finished_with_error', component_num: { tikv: 2 } },
    ])
  })

  it('are reported as failed for an unreachable store, without hiding the others', () => {
    const targets = listTargetProfiles([storeOf(2, [], 'connect ECONNREFUSED'), storeOf(1, [entry(0)])])
    const { state, target_profiles: profiles } = groupDetailReport(0, targets)
    expect(state).toBe('finished_with_error')
    expect(profiles.map(({ target, profile_type, error }) => [target.address, profile_type, error])).toEqual([
      ['10.0.0.1:20160', 'profile', ''],
      ['10.0.0.2:20160', 'profile', 'connect ECONNREFUSED'],
      ['10.0.0.2:20160', 'heap', 'connect ECONNREFUSED'],
      ['10.0.0.2:20160', 'goroutine', 'connect ECONNREFUSED'],
    ])
  })

  it('include hourly rollups only when the individual intervals are gone', () => {
    const sum = { durationMs: hour }
    const targets = listTargetProfiles([
      storeOf(1, [entry(0, sum), entry(hour, sum), entry(hour), entry(hour + minute)]),
    ])
    expect(targets.map(({ ts, durationSeconds }) => [ts, durationSeconds])).toEqual([
      [3660, 60],
      [3600, 60],
      [0, 3600],
    ])
  })
})
