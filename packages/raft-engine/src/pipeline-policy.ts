/** Weight of a new measurement in the moving averages. */
const smoothingFactor = 1 / 16

/**
 * Decides whether to pipeline write groups, that is, to assemble one while another is being written to disk.
 *
 * Callers whose writes complete together tend to write again together, so the disk is idle while their next group is
 * assembled. Two half-sized groups keep both CPU and disk busy, but need twice as many syncs. Let C be the time to
 * assemble all queued writes, and D the time of one write and sync. One group needs C + D per round, two groups need
 * max(C, 2 D). Two groups are faster if and only if D < C.
 */
export class PipelinePolicy {
  #assemblyMsPerByte = 0
  #diskMs = Number.POSITIVE_INFINITY

  /** @param payloadBytes payload size of the group that took `elapsedMs` to assemble */
  recordAssembly(elapsedMs: number, payloadBytes: number): void {
    if (payloadBytes > 0)
      this.#assemblyMsPerByte += (elapsedMs / payloadBytes - this.#assemblyMsPerByte) * smoothingFactor
  }

  /** @param elapsedMs duration of a file write and its sync */
  recordWrite(elapsedMs: number): void {
    if (this.#diskMs === Number.POSITIVE_INFINITY) this.#diskMs = elapsedMs
    else this.#diskMs += (elapsedMs - this.#diskMs) * smoothingFactor
  }

  /** Returns true if two pipelined groups would write `payloadBytes` faster than a single group. */
  shouldPipeline(payloadBytes: number): boolean {
    return this.#assemblyMsPerByte * payloadBytes > this.#diskMs
  }
}
