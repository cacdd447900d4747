/** A small, cluster-wide string value stored in PD. */
export interface ClusterRecord {
  readonly name: string
  readonly text: string
  /** Increases with each change of the record. Never 0. */
  readonly revision: number
}

/**
 * A small, durable key-value store in PD that the stores of a cluster use to coordinate. If PD is unreachable, calls
 * reject with an implementation-specific error.
 */
export interface ClusterRecords {
  /**
   * Returns a consistent snapshot of the records whose names start with `prefix`, ordered by name. The snapshot
   * includes every write that completed before this call.
   */
  read(prefix: string): Promise<readonly ClusterRecord[]>
  /**
   * Compare-and-swap: writes the record if its current revision equals `revision`. A `revision` of 0 requires that the
   * record does not exist. Passing `undefined` as `text` deletes the record.
   *
   * Resolves to false if the revision differs. This can also happen when the call is retried internally after a
   * successful attempt whose response was lost, so re-read the record to learn the outcome.
   */
  replace(name: string, revision: number, text: string | undefined): Promise<boolean>
}
