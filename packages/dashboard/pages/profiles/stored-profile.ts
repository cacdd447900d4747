/** What is recorded: CPU time, live heap allocations, or a text report of process activity. */
export type ProfileKind = 'cpu' | 'heap' | 'activity'

/**
 * An entry in a store's response to `GET /profiles`, limited to the fields that the dashboard uses. See ProfileEntry in
 * `@stratakv/profiler`.
 */
export interface StoredProfile {
  readonly kind: ProfileKind
  readonly thread: string
  readonly unixMs: number
  readonly durationMs: number
  readonly state: 'finished' | 'failed' | 'skipped'
  readonly reason?: string
  readonly load?: { readonly delayP99Ms: number; readonly utilization: number }
}
