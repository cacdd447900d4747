import type { ClusterRecords, PlacementDriver, StoreStats } from '@stratakv/core'
import type { EmbeddedState } from '../contracts/internal-store.ts'
import type { DataDirectory } from '../data-directory/data-directory.ts'
import type { Engines } from './engines.ts'

/** What the node has opened before its store. */
export interface StoreDeps extends Engines {
  readonly placementDriver: PlacementDriver
  readonly records: ClusterRecords | undefined
  /** `undefined` for an in-memory node. */
  readonly directory: DataDirectory | undefined
  readonly embedded: EmbeddedState | undefined
  /** The PD member that runs in this process, if any. */
  readonly pdMemberId: number | undefined
  /** What the node adds to the store's heartbeats. */
  nodeStats(): Partial<StoreStats>
  /** Runs at shutdown, after the last command and before replication stops. */
  closePorts(): Promise<void>
}
