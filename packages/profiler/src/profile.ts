import type { MessagePort } from 'node:worker_threads'
import { is } from '@stratakv/core/internal'
import type { LoopLoad } from './loop-load.ts'

/**
 * The kind of a profile:
 *
 * - `cpu`: where CPU time was spent.
 * - `heap`: which code allocated the live objects.
 * - `activity`: a text report of open requests and timers, memory usage, and any text the application adds.
 */
export type ProfileKind = 'cpu' | 'heap' | 'activity'

/** The metadata of one profile. Stored as JSON in the profile index. */
export interface ProfileEntry {
  readonly kind: ProfileKind
  /**
   * Tells apart the processes that share a directory: absent for the first, then 1, 2 and so on. It is not a process
   * ID: a new process takes the lowest free number.
   */
  readonly process?: number
  /** `main`, or a worker thread's role (its name without the number). Threads with the same role share a profile. */
  readonly thread: string
  /**
   * Start of the interval in Unix milliseconds. Intervals are aligned to multiples of their length, so profiles of
   * different nodes line up.
   */
  readonly unixMs: number
  /**
   * The recorded duration: the whole interval, or less if recording started or stopped during the interval. 0 for
   * `heap` and `activity`, which are snapshots. One hour for an hourly aggregate.
   */
  readonly durationMs: number
  /**
   * - `finished`: the profile has data.
   * - `failed`: it could not be recorded or stored; `reason` says why.
   * - `skipped`: the process was overloaded; `reason` has the measured load.
   */
  readonly state: 'finished' | 'failed' | 'skipped'
  readonly reason?: string
  /** Event loop load during the interval. Only set for unmerged `cpu` profiles of the `main` thread. */
  readonly load?: LoopLoad
  /** Size of the stored data. */
  readonly byteCount: number
}

/** A filter for listing profiles. Omitted fields match everything. */
export interface ProfileQuery {
  /** Earliest start time in Unix milliseconds, inclusive. */
  readonly from?: number
  /** Exclusive upper bound of the profiles' start time, in Unix milliseconds. */
  readonly to?: number
  readonly kind?: ProfileKind
  readonly thread?: string
}

/** A time range whose profiles are to be merged. */
export interface MergeQuery {
  /** Start of the range in Unix milliseconds. */
  readonly from: number
  /** End of the range in Unix milliseconds, exclusive. */
  readonly to: number
  readonly kind: 'cpu' | 'heap'
  /** Default: all threads. */
  readonly thread?: string
}

/** The stored profiles of all processes that share the directory. Age and size limits delete the old ones. */
export interface Profiles {
  /** Lists matching profiles, newest first. @throws FileIoError */
  list(query?: ProfileQuery): Promise<readonly ProfileEntry[]>
  /**
   * Returns a gzipped pprof profile.proto message, or UTF-8 text for `activity`. Returns `undefined` if the data has
   * been deleted or is corrupted.
   */
  read(
    entry: Pick<ProfileEntry, 'kind' | 'process' | 'thread' | 'unixMs' | 'durationMs'>,
  ): Promise<Uint8Array | undefined>
  /**
   * Returns the `cpu` profiles that cover a time range without overlap, or the `heap` snapshots taken in that range.
   * Very long ranges are downsampled.
   */
  covering(query: MergeQuery): Promise<readonly ProfileEntry[]>
  /**
   * Merges the profiles of a time range: `cpu` profiles are summed and `heap` snapshots averaged. Merging one hour of a
   * busy process takes about a second of CPU time and yields to the event loop throughout. Returns `undefined` if there
   * are no profiles.
   */
  merged(query: MergeQuery): Promise<Uint8Array | undefined>
}

/** Records profiles as long as the process runs. */
export interface ContinuousProfiler {
  readonly profiles: Profiles
  /**
   * Captures one profile of the main thread on demand, without storing it. Up to 10 `cpu` captures may overlap, and
   * `signal` aborts only this capture.
   *
   * @param durationMs only used for `cpu`
   * @throws ClosedError, PROFILER_CPU_UNAVAILABLE, PROFILER_BUSY, or the abort reason of `signal`
   */
  capture(kind: ProfileKind, durationMs: number, signal?: AbortSignal): Promise<Uint8Array>
  /**
   * Returns a port for a new worker thread to pass to `profileThread`, which enables profiling of that thread.
   *
   * @param name such as `flush-3`; profiles use the name without its number
   */
  thread(name: string): MessagePort
  /** Stops the recordings in progress and waits for pending writes. Idempotent. */
  close(): Promise<void>
}

export const profileKindCheck = is.keyOf<ProfileKind>({ activity: true, cpu: true, heap: true })
