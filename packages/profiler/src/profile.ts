import type { MessagePort } from 'node:worker_threads'
import { is } from '@stratakv/core'
import type { LoopLoad } from './loop-load.ts'

/**
 * What a profile tells:
 *
 * - `cpu`: where the processor's time went.
 * - `heap`: which code made the objects that are in memory.
 * - `activity`: a text about what the process is doing: open requests and timers, memory, and what else the service reports.
 */
export type ProfileKind = 'cpu' | 'heap' | 'activity'

/** What is known of one profile without reading it. */
export interface ProfileEntry {
  readonly kind: ProfileKind
  /** `main`, or the role of a worker thread, without a number. Threads with the same role are in one profile. */
  readonly thread: string
  /**
   * When its interval began, Unix milliseconds. Intervals begin at whole multiples of their length, so profiles of several nodes have the
   * same time.
   */
  readonly unixMs: number
  /**
   * How long it was recorded: the whole interval, or less when the process started within it. 0 for `heap` and `activity`, which show one moment
   * of the interval. An hour when it was merged from all profiles of the hour.
   */
  readonly durationMs: number
  /**
   * - `finished`: there are data.
   * - `failed`: it could not be recorded or stored; `reason` says why.
   * - `skipped`: the process was overloaded, and profiling waited; `reason` gives the figures.
   */
  readonly state: 'finished' | 'failed' | 'skipped'
  readonly reason?: string
  /** How busy the event loop was in the interval. Only with `cpu` of the thread `main`, and not when it was merged. */
  readonly load?: LoopLoad
  /** Size of the stored data. */
  readonly byteCount: number
}

/** Which profiles are looked for. Absent: all. */
export interface ProfileQuery {
  /** Unix milliseconds. Profiles that began before are left out. */
  readonly from?: number
  /** Unix milliseconds. Profiles that began at this time or later are left out. */
  readonly to?: number
  readonly kind?: ProfileKind
  readonly thread?: string
}

/** A stretch of time whose profiles are wanted as one. */
export interface MergedQuery {
  /** Unix milliseconds. */
  readonly from: number
  /** Unix milliseconds. Profiles that began at this time or later are left out. */
  readonly to: number
  readonly kind: 'cpu' | 'heap'
  /** Absent: all threads together. */
  readonly thread?: string
}

/** Recorded profiles. Old ones go when they reach the age limit or the store its size limit. */
export interface Profiles {
  /** The newest come first. */
  list(query?: ProfileQuery): readonly ProfileEntry[]
  /** The data: a gzipped message of pprof's profile.proto, or UTF-8 text for `activity`. `undefined` when it is no longer there. */
  read(entry: Pick<ProfileEntry, 'kind' | 'thread' | 'unixMs' | 'durationMs'>): Promise<Uint8Array | undefined>
  /** The profiles that cover a time, each moment once. Of a very long time, only some of them. For `heap`: those of its moments. */
  covering(query: MergedQuery): readonly ProfileEntry[]
  /**
   * All profiles of a time as one: `cpu` added up, and of `heap` the average of the moments. An hour of a busy process takes
   * about a second of processor time. Other work of the thread goes on meanwhile. `undefined` when the time has no profiles.
   */
  merged(query: MergedQuery): Promise<Uint8Array | undefined>
}

/** Records profiles as long as the process runs. */
export interface ContinuousProfiler {
  readonly profiles: Profiles
  /**
   * Records one profile of the main thread now, which is not stored. Up to 10 may overlap, and `signal` ends one early.
   *
   * @param durationMs for `cpu`
   * @throws ClosedError, CpuSamplerUnavailableError, ProfilerBusyError, and the reason of `signal`
   */
  capture(kind: ProfileKind, durationMs: number, signal?: AbortSignal): Promise<Uint8Array>
  /**
   * A port for a new worker thread, which passes it to `profileThread`. From then on the thread has profiles too.
   *
   * @param name such as `flush-3`. The profiles have the name without its number
   */
  thread(name: string): MessagePort
  /** Ends recordings that are under way, and waits for what is being written. Idempotent. */
  close(): Promise<void>
}

export const profileKindCheck = is.keyOf<ProfileKind>({ activity: true, cpu: true, heap: true })
