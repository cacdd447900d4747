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
   * Returns a consistent snapshot of the records whose names start with `prefix`, ordered by name. It includes all
   * changes that resolved before the call.
   */
  read(prefix: string): Promise<readonly ClusterRecord[]>
  /**
   * Compare-and-swap: writes the record if its revision is still `revision` (0 if it must not exist). Passing
   * `undefined` as `text` deletes it.
   *
   * Resolves to false if the revision differs. The cause may be an earlier attempt of this same call whose response was
   * lost, so re-read the record.
   */
  replace(name: string, revision: number, text: string | undefined): Promise<boolean>
}
