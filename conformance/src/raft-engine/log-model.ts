import { dataBytes, encodeEntry, toHex } from './data.ts'
import type { ScriptChange } from './script.ts'

/** The contents of one region in a dump of the log. */
export interface RegionDump {
  readonly region: number
  readonly first: number | null
  readonly last: number | null
  /** Index and payload in hex, in order. */
  readonly entries: readonly (readonly [index: number, payload: string])[]
  /** Keys and values in hex, sorted by key. */
  readonly pairs: readonly (readonly [key: string, value: string])[]
}

interface ModelRegion {
  first: number
  payloads: string[]
  pairs: Map<string, string>
}

/** An in-memory reference model of the log contents that scripts should produce. It has no files or queues. */
export class LogModel {
  private readonly regions = new Map<number, ModelRegion>()

  /** Creates a model from a dump. */
  static from(dump: readonly RegionDump[]): LogModel {
    const model = new LogModel()
    for (const { region, first, entries, pairs } of dump) {
      model.regions.set(region, {
        first: first ?? 0,
        payloads: entries.map(([, payload]) => payload),
        pairs: new Map(pairs),
      })
    }
    return model
  }

  /** Returns the index after the last entry, or `undefined` if the region has no entries. */
  nextIndex(region: number): number | undefined {
    const log = this.regions.get(region)
    return log === undefined || log.payloads.length === 0 ? undefined : log.first + log.payloads.length
  }

  /**
   * Returns the index of the first entry or, if the log is fully compacted, the index after the last compacted entry.
   * Returns 0 if the region has no log.
   */
  logStartIndex(region: number): number {
    return this.regions.get(region)?.first ?? 0
  }

  firstIndex(region: number): number | undefined {
    const log = this.regions.get(region)
    return log === undefined || log.payloads.length === 0 ? undefined : log.first
  }

  apply(change: ScriptChange): void {
    if (change.type === 'clean') {
      this.regions.delete(change.region)
      return
    }
    const log = this.regions.get(change.region) ?? { first: 0, payloads: [], pairs: new Map<string, string>() }
    this.regions.set(change.region, log)
    switch (change.type) {
      case 'append': {
        if (log.payloads.length === 0) log.first = change.firstIndex
        log.payloads.length = change.firstIndex - log.first
        for (const data of change.entries) {
          log.payloads.push(toHex(encodeEntry(change.term, log.first + log.payloads.length, dataBytes(data))))
        }
        break
      }
      case 'put':
        log.pairs.set(toHex(change.key), toHex(change.value))
        break
      case 'delete':
        log.pairs.delete(toHex(change.key))
        break
      case 'compact': {
        const dropped = Math.min(Math.max(change.index - log.first, 0), log.payloads.length)
        log.payloads.splice(0, dropped)
        log.first += dropped
        break
      }
    }
  }

  /** Returns the non-empty regions, ordered by region ID. */
  dump(): readonly RegionDump[] {
    return [...this.regions]
      .sort(([left], [right]) => left - right)
      .map(([region, { first, payloads, pairs }]) => ({
        region,
        first: payloads.length === 0 ? null : first,
        last: payloads.length === 0 ? null : first + payloads.length - 1,
        entries: payloads.map((payload, offset) => [first + offset, payload] as const),
        pairs: [...pairs].sort(([left], [right]) => (left < right ? -1 : 1)),
      }))
      .filter(isNotEmpty)
  }
}

/** Used to drop empty regions from dumps, because engines differ in whether they list them. */
export function isNotEmpty({ entries, pairs }: RegionDump): boolean {
  return entries.length > 0 || pairs.length > 0
}

/** A short description of the first difference between two dumps; undefined if they are equal. */
export function firstDifference(expected: readonly RegionDump[], actual: readonly RegionDump[]): string | undefined {
  const expectedByRegion = new Map(expected.map((region) => [region.region, region]))
  for (const region of actual) {
    const expectedRegion = expectedByRegion.get(region.region)
    if (expectedRegion === undefined) return `unexpected region ${region.region}: ${describeRegion(region)}`
    expectedByRegion.delete(region.region)
    if (JSON.stringify(expectedRegion) === JSON.stringify(region)) continue
    const differingEntry = expectedRegion.entries.find(([, payload], index) => region.entries[index]?.[1] !== payload)
    const differingPair = expectedRegion.pairs.find(
      ([key, value], index) => region.pairs[index]?.[0] !== key || region.pairs[index]?.[1] !== value,
    )
    return [
      `region ${region.region} has ${describeRegion(region)}, expected ${describeRegion(expectedRegion)}`,
      differingEntry === undefined ? '' : `; entry ${differingEntry[0]} differs or is missing`,
      differingPair === undefined ? '' : `; key ${differingPair[0]} differs or is missing`,
    ].join('')
  }
  for (const region of expectedByRegion.values()) return `region ${region.region} is missing: ${describeRegion(region)}`
  return undefined
}

/**
 * Like `firstDifference`, for purged directories. Compact and Del commands exist only in the append queue. Once the
 * file with such a command is purged, the data that the command removed reappears after a restart if it had already
 * been copied to the rewrite queue (raft-engine issue 141; Raft tolerates this). No other extra data is allowed, and no
 * data may be missing.
 */
export function firstDifferenceAfterPurge(
  expected: readonly RegionDump[],
  actual: readonly RegionDump[],
): string | undefined {
  const expectedByRegion = new Map(expected.map((region) => [region.region, region]))
  const trimmed = actual.flatMap((region) => {
    const expectedRegion = expectedByRegion.get(region.region)
    // The region was fully compacted and its keys were deleted, so any of its data may have reappeared.
    if (expectedRegion === undefined) return []
    const keys = new Set(expectedRegion.pairs.map(([key]) => key))
    const entries = region.entries.filter(([index]) => expectedRegion.first === null || index >= expectedRegion.first)
    return [
      {
        region: region.region,
        first: expectedRegion.first === null ? null : (entries[0]?.[0] ?? null),
        last: expectedRegion.first === null ? null : region.last,
        entries: expectedRegion.first === null ? [] : entries,
        pairs: region.pairs.filter(([key]) => keys.has(key)),
      },
    ]
  })
  return firstDifference(expected, trimmed)
}

function describeRegion({ first, last, pairs }: RegionDump): string {
  return `${first === null ? 'no entries' : `entries [${first}, ${last}]`} and ${pairs.length} keys`
}
