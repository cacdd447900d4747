/** One start, first request and stop. Milliseconds. */
export interface Trial {
  /** From the start until one put and one get have completed. */
  readonly respondedMs: number
  /** From then until it has stopped. */
  readonly stoppedMs: number
}
