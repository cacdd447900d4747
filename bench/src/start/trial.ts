/** The timings of one cycle of startup, first request and shutdown, in milliseconds. */
export interface Trial {
  /** From the start until one put and one get have completed. */
  readonly respondedMs: number
  /** From the first responses until shutdown has completed. */
  readonly stoppedMs: number
}
