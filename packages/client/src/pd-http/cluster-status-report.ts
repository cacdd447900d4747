/** The cluster status, as returned by `GET /dashboard/api/cluster` and printed by `stratakv pd status --json`. */
export interface ClusterStatus {
  readonly placement_driver: { readonly leader: string; readonly member_count: number }
  readonly stores: readonly StoreStatus[]
  readonly regions: RegionCounts
  readonly schedulers: readonly SchedulerStatus[]
  readonly operators: readonly OperatorCount[]
  /** Most severe first. Omitted if this PD does not report problems, as upstream PD does not. */
  readonly problems?: readonly ClusterProblem[]
}

/** A condition that the cluster cannot resolve by itself. */
export interface ClusterProblem {
  /**
   * `quorum-lost`, `disk-full`, `resolved-ts-stalled`, `gc-blocked`, `gc-abandoned`, `clock-offset` or `backup-behind`.
   * Later versions may add types.
   */
  readonly type: string
  /** `critical` if requests fail now. */
  readonly severity: 'critical' | 'warning'
  readonly message: string
  /** The section of the documentation that says what to do, as a path in StrataKV's repository. */
  readonly runbook: string
  /** The stores that hold the affected regions, or that have reported the problem. */
  readonly store_ids: readonly number[]
}

/** The response of `GET /pd/api/v1/cluster/problems`, a StrataKV extension. */
export interface ClusterProblems {
  /** In decimal. */
  readonly cluster_id: string
  readonly problems: readonly ClusterProblem[]
  /** Stores that have missed about two heartbeats. With a short heartbeat interval, their state may still be `Up`. */
  readonly unreachable_store_ids: readonly number[]
  /** Number of machines, or other isolated locations, that can hold a replica. */
  readonly location_count: number
  readonly max_replicas: number
}

export interface StoreStatus {
  readonly id: number
  readonly address: string
  /** As PD names it: `Up`, `Disconnected`, `Down` or `Offline`. */
  readonly state: string
  /** Additional state flags: `unreachable` (although the state does not say so), `drained` (for a restart), `busy`, `slow`. */
  readonly notes: readonly string[]
  readonly leader_count: number
  readonly region_count: number
  /** Free disk space, with a unit, such as `75.6GiB`. */
  readonly available: string
  readonly capacity: string
  /** In Go's duration format, such as `1h2m3s`. */
  readonly uptime: string
  /** The TiKV version that the store reports to clients. */
  readonly version: string
  readonly labels: Readonly<Record<string, string>>
}

export interface RegionCounts {
  readonly count: number
  /**
   * Numbers of regions with missing, pending or down peers. A region can be counted in more than one of these fields.
   */
  readonly missing_peer_count: number
  readonly pending_peer_count: number
  readonly down_peer_count: number
  /** Set if the cluster has too few machines for `max-replicas`: the number of replicas that a region can have. */
  readonly possible_replica_count?: number
}

export interface SchedulerStatus {
  readonly name: string
  /** `scheduling`, `pending`, `normal` or `paused`. Omitted if this PD does not report it. */
  readonly status?: string
  /** The scheduler's last decision, or the reason why it cannot schedule. */
  readonly summary: string
  /** Estimated number of operators that the scheduler still needs to create. */
  readonly waiting_moves: number
  /** Estimated time until the scheduler is done. Omitted if nothing is pending or no operator has finished recently. */
  readonly seconds_left?: number
}

/**
 * The number of running operators with the same `reason`, which is PD's operator `desc`, such as `balance-leader`.
 */
export interface OperatorCount {
  readonly reason: string
  readonly count: number
}
