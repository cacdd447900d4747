/** The timings of one cycle of startup, first request and shutdown, in milliseconds. */
export interface Trial {
  /** From the start until one put and one get have completed. */
  readonly respondedMs: number
  /** From the completion of the put and the get until shutdown has completed. */
  readonly stoppedMs: number
}
