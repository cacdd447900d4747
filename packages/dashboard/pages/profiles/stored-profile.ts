/** What is recorded: CPU time, live heap allocations, or a text report of process activity. */
export type ProfileKind = 'cpu' | 'heap' | 'activity'

/** The fields used from an entry of a store's `GET /profiles`. See ProfileEntry in `@stratakv/profiler`. */
export interface StoredProfile {
  readonly kind: ProfileKind
  readonly thread: string
  readonly unixMs: number
  readonly durationMs: number
  readonly state: 'finished' | 'failed' | 'skipped'
  readonly reason?: string
  readonly load?: { readonly delayP99Ms: number; readonly utilization: number }
}
