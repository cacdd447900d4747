import type { ClusterStatus, SchedulerStatus, StoreStatus } from '@stratakv/client/internal/pd-http'
import { formatTable } from './table-format.ts'

/**
 * Formats the cluster status as text for the terminal, ending in a newline. The layout stays stable as the values
 * change.
 */
export function formatStatus(status: ClusterStatus): string {
  const { placement_driver, stores, regions, schedulers, operators, problems = [] } = status
  const possibleCount = regions.possible_replica_count
  const { leader, member_count } = placement_driver
  const unhealthyCounts = [
    [
      regions.missing_peer_count,
      possibleCount === undefined
        ? 'with missing peers'
        : `with fewer replicas than max-replicas (only ${possibleCount} can be placed)`,
    ],
    [regions.pending_peer_count, 'with pending peers'],
    [regions.down_peer_count, 'with down peers'],
  ]
    .filter(([count]) => count !== 0)
    .map(([count, label]) => `${count} ${label}`)
  // A region's own heartbeats show a down peer only after minutes, and a lost quorum never.
  if (problems.some(({ type }) => type === 'quorum-lost')) unhealthyCounts.unshift('some without a quorum')
  else if (unhealthyCounts.length === 0 && problems.some(({ type }) => type === 'under-replicated'))
    unhealthyCounts.push('some with too few healthy replicas')

  // An operator's `reason` is PD's `desc`. `>` right-aligns a column.
  const lines = [
    ...problems.flatMap(({ severity, message, advice, runbook }) => [
      `${severity.toUpperCase()}: ${message}`,
      ...[advice?.text, advice?.command].filter((line) => line !== undefined).map((line) => `  ${line}`),
      `  See ${runbook}`,
      '',
    ]),
    `PD                 leader ${leader}, ${member_count} ${member_count === 1 ? 'member' : 'members'}`,
    '',
    ...formatTable(
      ['STORE', 'ADDRESS', 'STATE', '>LEADERS', '>REGIONS', '>AVAILABLE', '>CAPACITY', 'UPTIME', 'LABELS'],
      stores.map(storeCells),
    ),
    '',
    `regions            ${regions.count}: ${unhealthyCounts.join(', ') || 'all healthy'}`,
    '',
    ...formatTable(['SCHEDULER', 'STATE', '>PENDING', '>ENDS IN', 'DETAILS'], schedulers.map(schedulerCells)),
    '',
    `running operators  ${operators.map(({ reason, count }) => `${count} ${reason}`).join(', ') || 'none'}`,
  ]
  return `${lines.join('\n')}\n`
}

function storeCells(store: StoreStatus): string[] {
  return [
    String(store.id),
    store.address,
    [store.state, ...store.notes].join(', '),
    String(store.leader_count),
    String(store.region_count),
    store.available,
    store.capacity,
    // Drop fractional seconds, because their varying length would change the column width.
    store.uptime.replace(/\.\d+s$/, 's'),
    Object.entries(store.labels)
      .map(([key, value]) => `${key}=${value}`)
      .join(' '),
  ]
}

/** `waiting_moves` is the estimated number of operators that the scheduler still needs to create. */
function schedulerCells({ name, status, summary, waiting_moves, seconds_left }: SchedulerStatus): string[] {
  return [
    name.replace(/-scheduler$/, ''),
    status ?? '-',
    status === undefined ? '-' : String(waiting_moves),
    seconds_left === undefined ? '-' : formatDuration(seconds_left),
    summary,
  ]
}

function formatDuration(seconds: number): string {
  if (seconds < 60) return `${seconds}s`
  const minutes = Math.round(seconds / 60)
  return minutes < 60 ? `${minutes}m` : `${Math.floor(minutes / 60)}h${minutes % 60}m`
}
