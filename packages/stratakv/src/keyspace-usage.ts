import type { Sample } from './top/metrics-text.ts'

/** The activity of a keyspace, summed over the stores. */
export interface KeyspaceCounts {
  readonly requests: number
  readonly readBytes: number
  readonly writtenBytes: number
  /** Requests that were rejected for the keyspace's state or limits. */
  readonly rejections: number
}

function valuesOf(samples: readonly Sample[], metric: string, keyspace: string): number[] {
  return samples.flatMap(({ name, labels, value }) =>
    name === `stratakv_keyspace_${metric}` && labels.keyspace === keyspace ? [value] : [],
  )
}

/** The values of the label `keyspace`. */
export function keyspacesIn(samples: readonly Sample[]): string[] {
  return [
    ...new Set(
      samples.flatMap(({ name, labels }) => (name === 'stratakv_keyspace_requests_total' ? [labels.keyspace!] : [])),
    ),
  ]
}

export function keyspaceCounts(samples: readonly Sample[], keyspace: string): KeyspaceCounts {
  const sum = (metric: string) =>
    valuesOf(samples, `${metric}_total`, keyspace).reduce((total, value) => total + value, 0)
  return {
    requests: sum('requests'),
    readBytes: sum('read_bytes'),
    writtenBytes: sum('written_bytes'),
    rejections: sum('rejections'),
  }
}

export function keyspaceSizeBytes(samples: readonly Sample[], keyspace: string): number {
  return Math.max(0, ...valuesOf(samples, 'size_bytes', keyspace))
}
