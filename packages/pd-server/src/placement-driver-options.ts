import type { Clock, FileSystem, Random, Telemetry } from '@stratakv/core'
import type { PdConfig, Scheduler } from '@stratakv/pd-scheduler'
import type { KeyVisualizerOptions } from './key-visualizer/key-visualizer.ts'

export interface PlacementDriverDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  /** Called when the status of a custom scheduler becomes `failed`, with the status summary. Must not throw. */
  readonly onSchedulerFailed?: (name: string, summary: string) => void
  /**
   * Called with `EmbeddedPlacementDriver.clockOffsetMs` when that exceeds 5 seconds, and again when it is back at
   * 0. Must not throw.
   */
  readonly onClockOffset?: (offsetMs: number) => void
  /**
   * Called when the wall clock moves PD's time forward by more than 5 seconds at once, which includes the time during
   * which PD was stopped. Must not throw.
   */
  readonly onTimeJump?: ((jumpMs: number) => void) | undefined
  /** Called when a TiDB server of a version other than `testedVersion` registers. Must not throw. */
  readonly onUntestedTidb?: (server: { address: string; version: string; testedVersion: string }) => void
  /** Called when a standalone PD has failed to write. It then has to be opened again to issue more timestamps. */
  readonly onStorageFailed?: ((error: Error) => void) | undefined
}

export interface PlacementDriverOptions {
  /** PD's data directory, created if missing. Only one process can use it at a time. */
  readonly directory: string
  /**
   * The advertised client URLs, with scheme: `http://127.0.0.1:2379`. Clients and stores read them from the member list
   * and use them for further connections.
   */
  readonly clientUrls: readonly string[]
  /** Name in the member list. Default `pd`. */
  readonly name?: string
  /** The version that the HTTP API reports, without a leading `v`. It changes no behavior. Default: `6.1.0`. */
  readonly version?: string
  /**
   * Log size that triggers a rewrite of the metadata file, provided that the log is also more than twice the size of
   * the snapshot. Default: 256 KiB.
   */
  readonly rewriteAfterBytes?: number
  /** Scheduling and replication options. Omitted options have PD's defaults. */
  readonly placement?: Partial<PdConfig>
  /**
   * Custom schedulers, which run next to the built-in ones. A user can remove them at run time. Pass the same list to
   * every member, because only the leader's schedulers run.
   */
  readonly schedulers?: readonly Scheduler[]
  /**
   * Makes PD's time continue from where it was last saved, so that a wrong clock cannot move it. It then lags by the time
   * during which PD was stopped, so nothing may be written with a TTL. Only for a standalone PD. Default: false.
   */
  readonly ignoresWallClock?: boolean | undefined
  /** Key Visualizer options. */
  readonly keyVisualizer?: KeyVisualizerOptions
}
