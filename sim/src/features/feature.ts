import type { SeededRandom } from '@stratakv/core'
import type { Workload } from '../workload/workload.ts'
import type { SimulatedCluster, SimulatedClusterOptions } from '../world/simulated-cluster.ts'

/** An injectable fault. It lasts until the cluster is healed, or ends on its own. */
export interface Fault {
  /** The name in reports and for `--fault`. */
  readonly name: string
  /** May advance the cluster's clock. */
  readonly run: () => void | Promise<void>
}

export interface FeatureContext {
  readonly cluster: SimulatedCluster
  readonly random: SeededRandom
  /** Candidate split keys within the key ranges of this seed's workloads. */
  readonly splitKeys: () => Uint8Array[]
  /** Heals all faults, for a scenario that must start from a healthy cluster. */
  readonly heal: () => void
  /** Counts an event for the report, such as a requested split. Faults are counted automatically. */
  readonly count: (event: string) => void
}

/**
 * The options, workloads and hooks that a feature contributes to one seed. Async hooks must advance the cluster's clock
 * themselves.
 */
export interface FeatureInstance {
  /** Overrides the default cluster options. `config`, `limits` and `placement` are merged key by key. */
  readonly cluster?: Partial<SimulatedClusterOptions>
  readonly workloads?: readonly Workload[]
  readonly splitKeys?: { readonly raw?: readonly string[]; readonly txn?: readonly string[] }
  /** Runs once when the cluster is up, before the workloads start. */
  prepare?(context: FeatureContext): void | Promise<void>
  /** Returns the faults that can be injected now. In each round, the nemesis injects one fault of one feature. */
  faults?(context: FeatureContext): readonly Fault[]
  /** Runs a few times a second, with or without a fault. */
  tick?(context: FeatureContext): void
  /** Runs after the last nemesis round, when all faults are healed and the workloads are still running. */
  finish?(context: FeatureContext): void | Promise<void>
  /** Runs last, on a healthy and idle cluster. Returns violations. */
  check?(context: FeatureContext): Promise<readonly string[]>
}

/**
 * A workload, a group of related faults, or a configuration. Each seed enables a random subset of the features (Groce
 * et al., "Swarm Testing", 2012).
 */
export interface Feature {
  readonly name: string
  /** Each seed has at least one `workload` feature and one `faults` feature. */
  readonly kind: 'workload' | 'faults' | 'setup'
  /** Probability of being selected for a seed, from 0 to 1. */
  readonly probability: number
  /** Features that are always enabled together with this feature. */
  readonly requires?: readonly string[]
  /** Features that are mutually exclusive with this feature. Only one of the two has to list the other. */
  readonly excludes?: readonly string[]
  /** @param enabled the names of all features of this seed */
  create(random: SeededRandom, enabled: ReadonlySet<string>): FeatureInstance
}

export function fault(name: string, run: Fault['run']): Fault {
  return { name, run }
}
