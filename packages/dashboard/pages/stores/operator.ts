/** A PD operator that is in progress. */
export interface RunningOperator {
  readonly regionId: number
  /** The scheduler or checker that created it, such as `balance-leader`. */
  readonly desc: string
  /** What changes, such as `transfer leader: store 1 to 2`. */
  readonly brief: string
}

/**
 * Parses PD's operator format: `balance-leader {transfer leader: store 1 to 2} (kind:leader, region:4(1, 1),
 * ...`. Returns `undefined` for any other format.
 */
export function parseOperator(operator: string): RunningOperator | undefined {
  const match = /^(\S+) \{([^}]*)\} \(kind:.*?\bregion:(\d+)\(/.exec(operator)
  return match === null ? undefined : { desc: match[1]!, brief: match[2]!, regionId: Number(match[3]) }
}

/** Formats a remaining time: `40 s`, `12 min`, `3 h 5 min`. */
export function formatRemaining(seconds: number): string {
  if (seconds < 60) return `${seconds} s`
  const minutes = Math.round(seconds / 60)
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}
