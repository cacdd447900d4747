import { type FigureRange, FigureRing, type Figures, type RingContent } from './figure-ring.ts'

export const shortIntervalMs = 10_000
const shortCount = 1080
const longIntervalMs = 5 * 60_000
const longCount = 864
/** With all names the history takes 750 KB. A busy node has about 50. */
const maxNameCount = 96

/** True for figures of which a longer interval keeps the highest value, so that slow moments stay visible. For others it keeps the mean. */
const isPeak = (name: string) => name.includes('p99')

/** All that a history remembers. */
export interface HistoryContent {
  readonly short: RingContent
  readonly long: RingContent
}

/** Remembers figures every 10 seconds for 3 hours, and every 5 minutes for 3 days. */
export class FigureHistory {
  readonly #short = new FigureRing({ intervalMs: shortIntervalMs, intervalCount: shortCount, maxNameCount })
  readonly #long = new FigureRing({ intervalMs: longIntervalMs, intervalCount: longCount, maxNameCount })

  /** Adds the figures of the short interval that contains a time. */
  add(unixMs: number, figures: Figures): void {
    this.#short.set(unixMs, figures)
    const start = Math.floor(unixMs / longIntervalMs) * longIntervalMs
    const parts = [...this.#short.read(start, unixMs).figures]
    this.#long.set(unixMs, new Map(parts.map(([name, values]) => [name, joined(name, values)])))
  }

  /** The figures between two times, Unix milliseconds, in short intervals if they reach back far enough. */
  read(from: number, to: number, now: number): FigureRange {
    const ring = from >= now - shortIntervalMs * shortCount ? this.#short : this.#long
    return ring.read(from, to)
  }

  /** What is remembered in both kinds of intervals. It changes with the next figures. */
  get content(): HistoryContent {
    return { short: this.#short.content, long: this.#long.content }
  }

  /** Goes on with what another history has remembered. */
  restore({ short, long }: HistoryContent): void {
    this.#short.restore(short)
    this.#long.restore(long)
  }
}

/** One value for the short intervals of a long one. */
function joined(name: string, values: readonly (number | undefined)[]): number {
  const known = values.filter((value) => value !== undefined)
  return isPeak(name) ? Math.max(...known) : known.reduce((sum, value) => sum + value, 0) / known.length
}
