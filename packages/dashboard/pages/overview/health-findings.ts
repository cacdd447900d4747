import type { ClusterStatus } from '@stratakv/client/internal/cluster-status'
import type { HistoryReport } from '@stratakv/status-server/internal/reports'
import type { StoreHistory } from '../data/store-histories.ts'
import type { StoreResponse } from '../data/store-responses.ts'
import type { StoredProfile } from '../profiles/stored-profile.ts'

/** A cluster health issue, with a recommended action. */
export interface HealthFinding {
  /**
   * `danger`: clients or data are already affected. `warning`: they may be affected soon. `note`: a temporary or
   * intentional state.
   */
  readonly severity: 'danger' | 'warning' | 'note'
  /** Describes the finding. */
  readonly message: string
  /** The recommended action. */
  readonly help: string
  /** A related shell command or configuration key. */
  readonly reference?: string
  /** A link to the dashboard page with details. */
  readonly link?: { readonly to: string; readonly title: string }
}

/** Maximum tolerated clock skew between stores. A larger skew makes logs hard to correlate and distorts key expiry. */
const maxClockSkewMs = 500
/**
 * Free-space ratio that triggers a warning. Below it, a store has too little headroom to take over the replicas of a
 * lost store.
 */
const lowSpaceRatio = 0.2
const criticalSpaceRatio = 0.05
/** Event loop delay that triggers a warning, because clients begin to notice it. */
const maxLoopDelayMs = 100
/** Minimum duration of write throttling that is reported. Brief throttling is normal. */
const minThrottledMs = 2 * 60_000

/** A store's response to `GET /profiles`. The newest profile comes first. */
export interface ProfileList {
  readonly profiles: readonly StoredProfile[]
}

/**
 * Returns the findings, most severe first.
 *
 * @param cluster `undefined` if PD has not responded
 * @param histories metrics of the last few minutes
 * @param profiles profiles of the last few minutes
 */
export function checkClusterHealth(
  cluster: ClusterStatus | undefined,
  histories: readonly StoreHistory[],
  profiles: readonly StoreResponse<ProfileList>[] = [],
): HealthFinding[] {
  const findings = [
    ...(cluster === undefined ? [] : [...checkProblems(cluster), ...checkStores(cluster), ...checkRegions(cluster)]),
    ...histories.flatMap(({ storeId, report }) => (report === undefined ? [] : checkStoreMetrics(storeId, report))),
    ...(cluster === undefined ? [] : checkStatusPorts(cluster, histories)),
    ...checkClockSkew(histories),
    ...checkVersions(histories),
    ...profiles.flatMap(({ storeId, value }) => checkProfiling(storeId, value?.profiles[0])),
  ]
  const order = ['danger', 'warning', 'note']
  return findings.sort((left, right) => order.indexOf(left.severity) - order.indexOf(right.severity))
}

const isUnreachable = (state: string) => state === 'Disconnected' || state === 'Down'
const storeLink = (id: number) => ({ to: `?page=stores&store=${id}`, title: `Store ${id}` })

function checkProblems({ problems = [] }: ClusterStatus): HealthFinding[] {
  return problems.map(({ severity, message, runbook }) => ({
    severity: severity === 'critical' ? 'danger' : 'warning',
    message,
    help: 'Follow the runbook:',
    reference: runbook,
  }))
}

function checkStores({ stores }: ClusterStatus): HealthFinding[] {
  if (stores.length === 0) {
    const help = 'Start a store with the address of this PD.'
    return [
      {
        severity: 'danger',
        message: 'No store has joined.',
        help,
        reference: 'stratakv server --pd-endpoints HOST:PORT',
      },
    ]
  }
  return stores.flatMap((store): HealthFinding[] => {
    const { id, address, state, notes, leader_count } = store
    const link = storeLink(id)
    if (isUnreachable(state) || notes.includes('unreachable')) {
      const impact =
        leader_count === 0
          ? 'Its leaders have moved to other stores.'
          : `${pluralize(leader_count, 'region')} that it led may be unavailable until a new leader is elected.`
      return [
        {
          severity: leader_count === 0 ? 'warning' : 'danger',
          message: `Store ${id} (${address}) is unreachable. ${impact}`,
          help: 'Check its log and restart it. If it is permanently lost, delete it so that its replicas are rebuilt elsewhere.',
          reference: `pd-ctl store delete ${id}`,
          link,
        },
      ]
    }
    if (state === 'Offline') {
      const message = `Store ${id} is being removed. It still has replicas of ${pluralize(store.region_count, 'region')}.`
      return [
        {
          severity: 'note',
          message,
          help: 'Keep it running until all of its replicas have been moved.',
          reference: 'stratakv pd status',
          link,
        },
      ]
    }
    const findings: HealthFinding[] = []
    if (notes.includes('drained')) {
      const message = `Store ${id} is drained for a restart and accepts no leaders.`
      const reference = `stratakv drain ${address} --until-back`
      findings.push({ severity: 'note', message, help: 'The drain ends when the store restarts.', reference, link })
    }
    if (notes.includes('slow')) {
      const message = `Store ${id} has a slow disk: Raft log writes are delayed.`
      const help = 'Check for other processes that use the disk, and for a failing disk.'
      findings.push({ severity: 'warning', message, help, link })
    }
    return findings
  })
}

function checkRegions({ regions, stores }: ClusterStatus): HealthFinding[] {
  const { missing_peer_count: missing, down_peer_count: down } = regions
  const findings: HealthFinding[] = []
  const link = { to: '?page=stores', title: 'Running operators' }
  if (missing > 0 && (regions.possible_replica_count ?? stores.length) === 1) {
    const help = 'This is fine for testing. Start two more stores to give each region three replicas.'
    const reference = 'stratakv server --pd-endpoints HOST:PORT'
    findings.push({
      severity: 'note',
      message: `There is only one ${stores.length === 1 ? 'store' : 'machine'}, so its data is not replicated.`,
      help,
      reference,
    })
  } else if (missing > 0) {
    const message = `${pluralize(missing, 'region')} ${missing === 1 ? 'has' : 'have'} too few replicas.`
    const help = stores.some(({ state }) => state !== 'Up')
      ? 'New replicas are being created on the remaining stores. If there are too few stores, add one.'
      : 'New replicas are being created. If this warning persists, add a store or lower the replica count.'
    findings.push({ severity: 'warning', message, help, reference: 'replication.max-replicas', link })
  }
  if (down > 0) {
    const message = `${pluralize(down, 'region')} ${down === 1 ? 'has' : 'have'} a down peer.`
    const help = 'Restart the affected store. Otherwise the peer is replaced after a timeout.'
    findings.push({ severity: 'warning', message, help, reference: 'schedule.max-store-down-time', link })
  }
  return findings
}

function checkStoreMetrics(storeId: number, report: HistoryReport): HealthFinding[] {
  const findings: HealthFinding[] = []
  const latest = (name: string) => latestValue(report, name)
  const [capacity, available] = [latest('disk_capacity_bytes') ?? 0, latest('disk_available_bytes') ?? 0]
  const freeRatio = capacity === 0 ? 1 : available / capacity
  const link = storeLink(storeId)
  if (freeRatio < lowSpaceRatio) {
    findings.push({
      severity: freeRatio < criticalSpaceRatio ? 'danger' : 'warning',
      message: `Store ${storeId} has ${Math.floor(freeRatio * 100)}% disk space left. Writes are rejected once it reaches the reserved space.`,
      help: 'Free up disk space, or add a store; data is then rebalanced automatically.',
      reference: 'storage.reserve-space',
      link,
    })
  }
  const throttledMs = throttledDurationMs(report)
  if (throttledMs >= minThrottledMs) {
    findings.push({
      severity: 'warning',
      message: `Store ${storeId} has been throttling writes for ${Math.floor(throttledMs / 60_000)} minutes, because its disk cannot keep up.`,
      help: 'Use a faster disk, add stores or reduce the write load.',
      link: { to: '?page=flow-control', title: 'Flow control' },
    })
  }
  const delayMs = latest('loop_delay_p99_ms') ?? 0
  if (delayMs > maxLoopDelayMs) {
    const to = report.unix_ms
    findings.push({
      severity: 'warning',
      message: `Store ${storeId} responds slowly: its event loop is blocked for ${Math.round(delayMs)} ms at a time.`,
      help: 'Check its CPU profile for the cause.',
      link: { to: `?page=profiles&node=${storeId}&from=${to - 60_000}&to=${to}`, title: 'Profile' },
    })
  }
  const failures = Object.keys(report.metrics)
    .filter((name) => name.startsWith('failures:'))
    .reduce((sum, name) => sum + (latest(name) ?? 0), 0)
  if (failures > 0) {
    const message = `${failures < 1 ? 'Some' : Math.round(failures)} requests ${failures < 1 ? '' : 'per second '}are failing on store ${storeId}.`
    findings.push({ severity: 'warning', message, help: 'See the store log for the cause.', link })
  }
  return findings
}

/** Returns how long writes have been continuously throttled, up to now. */
function throttledDurationMs({ metrics, interval_ms }: HistoryReport): number {
  const values = (metrics.throttled ?? []).filter((value) => value !== null)
  const lastUnthrottled = values.lastIndexOf(0)
  return (values.length - 1 - lastUnthrottled) * interval_ms
}

function checkStatusPorts({ stores }: ClusterStatus, histories: readonly StoreHistory[]): HealthFinding[] {
  return histories.flatMap(({ storeId, error }): HealthFinding[] => {
    const isUp = stores.some(
      ({ id, state, notes }) => id === storeId && state === 'Up' && !notes.includes('unreachable'),
    )
    if (error === undefined || !isUp) return []
    const message = `Cannot fetch metrics from store ${storeId}: ${error}.`
    const help = 'Clients may still reach it. Check that the other stores can reach its status port.'
    return [{ severity: 'warning', message, help, reference: 'server.status-addr', link: storeLink(storeId) }]
  })
}

/**
 * Returns a lower bound of the clock skew between two stores, in milliseconds. Each store reads its clock between the
 * request and the response, so its offset from the browser's clock is known to within the round-trip time.
 */
export function clockSkewMs(left: StoreHistory, right: StoreHistory): number {
  if (left.report === undefined || right.report === undefined) return 0
  const [low, high] = clockOffsetBounds(left, left.report)
  const [otherLow, otherHigh] = clockOffsetBounds(right, right.report)
  return Math.max(0, low - otherHigh, otherLow - high)
}

function clockOffsetBounds(
  { requestedAtMs, respondedAtMs }: StoreHistory,
  { unix_ms }: HistoryReport,
): [number, number] {
  return [unix_ms - respondedAtMs, unix_ms - requestedAtMs]
}

function checkClockSkew(histories: readonly StoreHistory[]): HealthFinding[] {
  const pairs = histories.flatMap((left, index) =>
    histories.slice(index + 1).map((right) => ({ left, right, skewMs: clockSkewMs(left, right) })),
  )
  const worst = pairs.sort((left, right) => right.skewMs - left.skewMs)[0]
  if (worst === undefined || worst.skewMs <= maxClockSkewMs) return []
  const skewText =
    worst.skewMs < 10_000 ? `${(worst.skewMs / 1000).toFixed(1)} seconds` : `${Math.round(worst.skewMs / 1000)} seconds`
  return [
    {
      severity: 'warning',
      message: `The clocks of store ${worst.left.storeId} and store ${worst.right.storeId} are ${skewText} apart.`,
      help: 'Synchronize both with NTP. Otherwise keys with a TTL expire too early or too late.',
      reference: 'timedatectl',
    },
  ]
}

function checkVersions(histories: readonly StoreHistory[]): HealthFinding[] {
  const storeIdsByVersion = new Map<string, number[]>()
  for (const { storeId, report } of histories) {
    if (report !== undefined)
      storeIdsByVersion.set(report.version, [...(storeIdsByVersion.get(report.version) ?? []), storeId])
  }
  if (storeIdsByVersion.size < 2) return []
  const versions = [...storeIdsByVersion].map(
    ([version, ids]) => `${version} on ${ids.map((id) => `store ${id}`).join(', ')}`,
  )
  const help = 'This is expected during an upgrade. Otherwise install the same version everywhere.'
  return [{ severity: 'note', message: `Stores run different versions: ${versions.join('; ')}.`, help }]
}

/** Checks only the latest profile. Earlier failures are visible in the profile list and need no action. */
function checkProfiling(storeId: number, latest: StoredProfile | undefined): HealthFinding[] {
  if (latest === undefined || latest.state === 'finished') return []
  const reason = latest.reason === undefined ? '' : `: ${latest.reason}`
  const link = { to: '?page=profiles', title: 'Profiles' }
  if (latest.state === 'skipped') {
    const help = 'Profiling resumes automatically when the load drops.'
    return [{ severity: 'note', message: `Store ${storeId} is too busy to record profiles${reason}.`, help, link }]
  }
  const help = 'Data is not affected, but there will be no profiles for later diagnosis.'
  const reference = 'continuous-profiling.size-limit'
  return [{ severity: 'warning', message: `Store ${storeId} cannot save profiles${reason}.`, help, reference, link }]
}

/** Returns the latest value of a metric, or `undefined` if the last three intervals have no value. */
function latestValue({ metrics }: HistoryReport, name: string): number | undefined {
  return metrics[name]?.slice(-3).findLast((value) => value !== null) ?? undefined
}

function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
