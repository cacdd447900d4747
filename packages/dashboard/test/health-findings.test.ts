import type { ClusterStatus, StoreStatus } from '@stratakv/client/internal/pd-http'
import { expect, it } from 'vitest'
import type { StoreHistory } from '../pages/data/store-histories.ts'
import { checkClusterHealth, clockSkewMs } from '../pages/overview/health-findings.ts'

const now = Date.UTC(2026, 11, 23, 3, 12)

function store(id: number, also: Partial<StoreStatus> = {}): StoreStatus {
  const place = { address: `db${id}:20160`, available: '50GiB', capacity: '100GiB', uptime: '1h', version: '6.1.0' }
  return { id, ...place, state: 'Up', notes: [], leader_count: 4, region_count: 12, labels: {}, ...also }
}

function cluster(stores: readonly StoreStatus[], regions: Partial<ClusterStatus['regions']> = {}): ClusterStatus {
  return {
    placement_driver: { leader: 'pd', member_count: 1 },
    stores,
    regions: { count: 12, missing_peer_count: 0, pending_peer_count: 0, down_peer_count: 0, ...regions },
    schedulers: [],
    operators: [],
  }
}

function history(
  storeId: number,
  metrics: Readonly<Record<string, readonly (number | null)[]>> = {},
  { clockMs = now, version = '1.0.0' } = {},
): StoreHistory {
  const report = { unix_ms: clockMs, version, from: now - 600_000, interval_ms: 10_000, metrics }
  return { storeId, report, error: undefined, requestedAtMs: now - 20, respondedAtMs: now + 20 }
}

const messages = (...known: Parameters<typeof checkClusterHealth>) =>
  checkClusterHealth(...known).map(({ severity, message: messages }) => `${severity}: ${messages}`)

it('reports nothing for a healthy cluster', () => {
  const metrics = {
    disk_capacity_bytes: [100],
    disk_available_bytes: [50],
    throttled: [0, 1, 0],
    loop_delay_p99_ms: [3],
    'failures:kv_get': [0],
  }
  expect(messages(cluster([store(1), store(2)]), [history(1, metrics), history(2, metrics)])).toEqual([])
  expect(messages(undefined, [])).toEqual([])
})

it('reports unavailable stores and their effects, most severe first', () => {
  const stores = [
    store(1),
    store(2, { notes: ['drained', 'slow'] }),
    store(3, { state: 'Disconnected', leader_count: 0 }),
    store(4, { state: 'Down', leader_count: 1 }),
    store(5, { state: 'Offline', region_count: 7 }),
  ]
  expect(messages(cluster(stores, { missing_peer_count: 1, down_peer_count: 2 }), [])).toEqual([
    'danger: Store 4 (db4:20160) is unreachable. 1 region that it led may be unavailable until a new leader is elected.',
    'warning: Store 2 has a slow disk: Raft log writes are delayed.',
    'warning: Store 3 (db3:20160) is unreachable. Its leaders have moved to other stores.',
    'warning: 1 region has too few replicas.',
    'warning: 2 regions have a down peer.',
    'note: Store 2 is drained for a restart and accepts no leaders.',
    'note: Store 5 is being removed. It still has replicas of 7 regions.',
  ])
  expect(messages(cluster([]), [])).toEqual(['danger: No store has joined.'])
  expect(messages(cluster([store(1)], { missing_peer_count: 12 }), [])).toEqual([
    'note: There is only one store, so its data is not replicated.',
  ])
})

it('reports a nearly full disk, prolonged throttling, event loop delay and failures', () => {
  const throttled = [0, ...Array.from({ length: 18 }, () => 1)]
  const full = { disk_capacity_bytes: [100, null], disk_available_bytes: [4, null] }
  const histories = [
    history(1, { ...full, throttled }),
    history(2, { disk_capacity_bytes: [100], disk_available_bytes: [19], loop_delay_p99_ms: [2, 140, null] }),
    history(3, { 'failures:kv_get': [3], 'failures:kv_scan': [1.6], throttled: throttled.slice(0, 8) }),
  ]
  expect(messages(cluster([store(1), store(2), store(3)]), histories)).toEqual([
    'danger: Store 1 has 4% disk space left. Writes are rejected once it reaches the reserved space.',
    'warning: Store 1 has been throttling writes for 3 minutes, because its disk cannot keep up.',
    'warning: Store 2 has 19% disk space left. Writes are rejected once it reaches the reserved space.',
    'warning: Store 2 responds slowly: its event loop is blocked for 140 ms at a time.',
    'warning: 5 requests per second are failing on store 3.',
  ])
})

it('reports an unreachable status port only for a store that is up', () => {
  const unreachable = (storeId: number): StoreHistory => ({ ...history(storeId), report: undefined, error: 'refused' })
  const stores = [store(1), store(2, { state: 'Disconnected', leader_count: 0 })]
  expect(messages(cluster(stores), [unreachable(1), unreachable(2)])).toEqual([
    'warning: Store 2 (db2:20160) is unreachable. Its leaders have moved to other stores.',
    'warning: Cannot fetch metrics from store 1: refused.',
  ])
})

it('detects clock skew beyond the round-trip uncertainty', () => {
  expect(clockSkewMs(history(1), history(2, {}, { clockMs: now + 30 }))).toBe(0)
  expect(clockSkewMs(history(1), history(2, {}, { clockMs: now - 1000 }))).toBe(960)
  const histories = [history(1), history(2, {}, { clockMs: now + 60_000, version: '1.1.0' }), history(3)]
  expect(messages(cluster([store(1), store(2), store(3)]), histories)).toEqual([
    'warning: The clocks of store 1 and store 2 are 60 seconds apart.',
    'note: Stores run different versions: 1.0.0 on store 1, store 3; 1.1.0 on store 2.',
  ])
})

it('reports when the latest profile was not saved', () => {
  const profile = (state: 'finished' | 'failed' | 'skipped', reason?: string) => {
    return { kind: 'cpu' as const, thread: 'main', unixMs: now, durationMs: 60_000, state, ...(reason && { reason }) }
  }
  const response = (storeId: number, ...profiles: ReturnType<typeof profile>[]) => {
    return { storeId, value: { profiles }, error: undefined }
  }
  const profiles = [
    response(1, profile('finished'), profile('failed', 'the disk is full')),
    response(2, profile('skipped', 'timers are 900 ms late')),
    response(3, profile('failed', 'the disk is full')),
    { storeId: 4, value: undefined, error: 'refused' },
    response(5),
  ]
  expect(messages(undefined, [], profiles)).toEqual([
    'warning: Store 3 cannot save profiles: the disk is full.',
    'note: Store 2 is too busy to record profiles: timers are 900 ms late.',
  ])
})
