/** One start, first request and stop. Milliseconds. */
export interface Turn {
  /** From the start until one put and one get have completed. */
  readonly answeredMs: number
  /** From then until it has stopped. */
  readonly stoppedMs: number
}
