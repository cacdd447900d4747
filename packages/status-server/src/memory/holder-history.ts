import { KiB } from '@stratakv/core'
import type { HolderPeriod, HolderReport } from './memory-report.ts'

/** A client that keeps up has less than this queued, except for moments. A stalled one is recorded at any size. */
const minBytes = KiB(512)
/** With this many periods, the history uses about 100 KB. */
const maxPeriodCount = 200
/** A holder that is missing from the samples for longer than this starts a new period. */
const maxGapMs = 60_000
const retentionMs = 3 * 24 * 3_600_000

/** Records who held memory and when, for 3 days. */
export class HolderHistory {
  /** In ascending order of `last_ms`. */
  #periods: HolderPeriod[] = []

  /** Records the holders of the interval that starts at `unixMs`. */
  add(unixMs: number, holders: readonly HolderReport[]): void {
    const periods = this.#periods.filter(({ last_ms }) => last_ms > unixMs - retentionMs)
    for (const holder of holders) {
      if (holder.bytes < minBytes && !holder.stalled) continue
      const index = periods.findLastIndex(
        (period) => isSameHolder(period, holder) && Math.abs(unixMs - period.last_ms) <= maxGapMs,
      )
      const [earlier] = index < 0 ? [] : periods.splice(index, 1)
      const peak = earlier && earlier.bytes >= holder.bytes ? earlier : { bytes: holder.bytes, peak_ms: unixMs }
      periods.push({
        ...holder,
        bytes: peak.bytes,
        stalled: holder.stalled || earlier?.stalled === true,
        first_ms: Math.min(unixMs, earlier?.first_ms ?? unixMs),
        peak_ms: peak.peak_ms,
        last_ms: unixMs,
      })
    }

    // The smallest of the older half is dropped: neither many small holders nor old large ones can displace the others.
    while (periods.length > maxPeriodCount) {
      const sizes = periods.slice(0, maxPeriodCount / 2).map(({ bytes }) => bytes)
      periods.splice(sizes.indexOf(Math.min(...sizes)), 1)
    }
    this.#periods = periods
  }

  /** Returns the periods that overlap a range of Unix milliseconds, largest first. */
  read(from: number, to: number): HolderPeriod[] {
    return this.#periods
      .filter(({ first_ms, last_ms }) => first_ms <= to && last_ms >= from)
      .sort((left, right) => right.bytes - left.bytes)
  }

  get content(): readonly HolderPeriod[] {
    return this.#periods
  }

  restore(periods: readonly HolderPeriod[]): void {
    this.#periods = [...periods]
  }
}

function isSameHolder(left: HolderReport, right: HolderReport): boolean {
  return left.owner === right.owner && left.name === right.name && left.description === right.description
}
