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

/** A fault of the cluster, as `findClusterProblems` of `@stratakv/pd-server` describes it. */
export interface ClusterProblem {
  /** Such as `store-down`. `docs/guides/health.md` lists the types, and later versions may add some. */
  readonly type: string
  /** `critical` if requests fail or a node is down. */
  readonly severity: 'critical' | 'warning'
  readonly message: string
  /** The section of the documentation that explains the problem, as a path in StrataKV's repository. */
  readonly runbook: string
  /** The stores that have the fault. For `quorum-lost`, all stores of the affected regions. */
  readonly store_ids: readonly number[]
  /** The PD members that have the fault. */
  readonly member_names: readonly string[]
  /** What to do, and the shell command for it if there is one. */
  readonly advice: { readonly text: string; readonly command?: string }
}

/** A PD member as the leader sees it. */
export interface MemberStatus {
  readonly name: string
  /** `unknown` until it first responds to a new leader. */
  readonly state: 'up' | 'lagging' | 'down' | 'unknown'
  readonly is_voter: boolean
  readonly is_leader: boolean
  /** The stores that start and stop together with it, once they have sent a heartbeat to this leader. */
  readonly store_ids: readonly number[]
}

/** The response of `GET /pd/api/v1/cluster/problems`, a StrataKV extension. */
export interface ClusterProblems {
  /** In decimal. */
  readonly cluster_id: string
  readonly problems: readonly ClusterProblem[]
  readonly members: readonly MemberStatus[]
  /** Which store could not reach which, by their last heartbeats. This is a problem only if it lasts. */
  readonly failed_probes: readonly { readonly from: number; readonly to: number }[]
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
