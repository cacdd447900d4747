import type { StoreId } from '@stratakv/core'

/** The severity of each type of problem, and its section in `docs/guides`. Problems are listed in this order. */
export const problemTypes = {
  'quorum-lost': ['critical', 'recovery.md#a-majority-of-stores-is-lost'],
  'recovery-unfinished': ['critical', 'recovery.md#a-majority-of-stores-is-lost'],
  'no-store': ['critical', 'operations.md#run-a-cluster'],
  'store-down': ['critical', 'health.md#a-node-is-down'],
  'pd-member-down': ['critical', 'health.md#a-node-is-down'],
  'disk-faulty': ['critical', 'health.md#a-disk-is-faulty'],
  'disk-full': ['critical', 'recovery.md#a-disk-is-full'],
  'store-restarting': ['warning', 'health.md#a-node-keeps-restarting'],
  'store-unreachable': ['warning', 'health.md#a-node-is-unreachable'],
  'disk-slow': ['warning', 'health.md#a-disk-is-slow'],
  'pd-member-lagging': ['warning', 'health.md#a-node-is-slow'],
  'pd-two-members': ['warning', 'health.md#replicas-are-missing'],
  'replica-lagging': ['warning', 'health.md#a-node-is-slow'],
  'under-replicated': ['warning', 'health.md#replicas-are-missing'],
  'single-point-of-failure': ['warning', 'health.md#replicas-are-missing'],
  'repair-stalled': ['warning', 'health.md#scheduling-makes-no-progress'],
  'balancing-stalled': ['warning', 'health.md#scheduling-makes-no-progress'],
  'disk-low': ['warning', 'recovery.md#a-disk-is-full'],
  'store-busy': ['warning', 'health.md#a-node-is-slow'],
  'writes-throttled': ['warning', 'operations.md#flow-control'],
  'clock-skew': ['warning', 'health.md#nodes-differ'],
  'clock-offset': ['warning', 'recovery.md#timestamps-are-ahead-of-the-clock'],
  'mixed-versions': ['warning', 'health.md#nodes-differ'],
  'scheduling-paused': ['warning', 'health.md#an-operation-is-unfinished'],
  'leaders-evicted': ['warning', 'health.md#an-operation-is-unfinished'],
  'removal-blocked': ['warning', 'health.md#replicas-are-missing'],
  'operator-stuck': ['warning', 'health.md#a-node-is-slow'],
  'record-malformed': ['warning', 'recovery.md#a-record-in-pd-is-malformed'],
  'resolved-ts-stalled': ['warning', 'recovery.md#the-resolved-timestamp-is-stalled'],
  'gc-blocked': ['warning', 'recovery.md#gc-is-blocked'],
  'gc-abandoned': ['warning', 'recovery.md#tidb-has-left-gc-behind'],
  'backup-behind': ['warning', 'recovery.md#a-followed-backup-is-behind'],
  'restore-unfinished': ['warning', 'backup.md#restore'],
  'keyspace-deletion-unfinished': ['warning', 'health.md#an-operation-is-unfinished'],
} as const

/**
 * What to do about a {@link ClusterProblem}, for programs. `restart`, `free-space` and `inspect` apply to the stores and
 * PD members that the problem names. `inspect` needs a person, who looks at a log, a disk, the network or a clock.
 */
export type ProblemAction =
  | { readonly kind: 'restart' | 'add-store' | 'free-space' | 'inspect' | 'wait' }
  /** A run of the command `stratakv`. `args` lacks `--pd` and the TLS flags. */
  | { readonly kind: 'stratakv'; readonly args: readonly string[] }
  /** A request to PD's HTTP API. `path` is relative to `/pd/api/v1`. */
  | {
      readonly kind: 'pd-request'
      readonly method: 'POST' | 'DELETE'
      readonly path: string
      readonly body?: Readonly<Record<string, string | number>>
    }

/** A fault of the cluster, with advice that fits its current state. */
export interface ClusterProblem {
  /** Such as `store-down`. `docs/guides/health.md` lists the types. */
  readonly type: string
  /** `critical` if requests fail or a node is down. */
  readonly severity: 'critical' | 'warning'
  readonly message: string
  /** The stores that have the fault. For `quorum-lost`, all stores of the affected regions. */
  readonly storeIds: readonly StoreId[]
  /** The PD members that have the fault. */
  readonly memberNames: readonly string[]
  /** The section of the documentation that explains the problem, as a path in StrataKV's repository. */
  readonly runbook: string
  readonly advice: {
    readonly text: string
    readonly action: ProblemAction
    /** The action as a shell command, if its kind is `stratakv` or `pd-request`. */
    readonly command?: string
  }
}

/** What a check returns. `findClusterProblems` fills in the rest. */
export interface Diagnosis {
  readonly type: keyof typeof problemTypes
  readonly message: string
  readonly advice: string
  /** Default: `inspect`. */
  readonly action?: ProblemAction
  readonly storeIds?: readonly StoreId[]
  readonly memberNames?: readonly string[]
  /** Replaces the section of the type. */
  readonly runbook?: string
}
