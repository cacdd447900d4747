/** Measures event loop delay. */
export interface LoopDelayMonitor {
  /** Returns the delay statistics since the previous call and resets them; `undefined` if there were no samples. */
  take(): { readonly p99Ms: number; readonly maxMs: number } | undefined
  close(): void
}
