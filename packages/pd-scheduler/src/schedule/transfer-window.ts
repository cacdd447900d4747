import type { StoreId } from '@stratakv/core'
import type { StoreView } from './cluster-view.ts'

/** Transfers at a time, for one store, in the beginning. It doubles with every round of transfers that is quick. */
const countFirst = 8
/** At 50 ms a transfer this is 2,500 leaders a second. More would only lengthen queues. */
const maxCount = 128
/** PD's default limit. Transfers go on at this pace however slow the stores are, because even leaders may be just what they need. */
const minCount = 4
/** A transfer is slow when it takes more than twice the shortest time and this much more, ms. Less is noise of the machine. */
const transferSlackMs = 10
/** After this time the order was sent again, so the first one was lost. That says nothing about the number of transfers. */
const minLostMs = 2000
/** Writes are slow when they wait half as long again as usual and this much more, ms. */
const clientSlackMs = 5
/** A slow store that has not reported for this long, ms, does not hold transfers back any more. */
const maxSilentMs = 30_000
/** A good report of a store lets this many more transfers at a time. */
const countStep = 16

/** A store whose clients have to wait longer than usual. */
export interface SlowStore {
  readonly storeId: StoreId
  readonly measure: 'proposeWaitMs' | 'loopDelayMs'
  readonly ms: number
  readonly usualMs: number
}

/** Fewer transfers a second than this do not make a store slow. */
const busyPerSecond = 10

interface Known {
  reportedAtMs: number
  /** True when many leaders had moved before that report. */
  wasBusy: boolean
  /** Number of ended transfers when the store last reported. */
  endedCount: number
  /** The usual value of each measure while no leaders move, ms. */
  readonly usual: Map<SlowStore['measure'], number>
}

/**
 * Decides how many leader transfers one store may take part in at a time. There is no fixed number that fits all clusters, so it watches two
 * signals, as a TCP sender does. The duration of transfers tells within milliseconds that there are too many of them. The latency that stores
 * report, every ten seconds, tells what clients feel. Either makes the number fall quickly, and it rises slowly again.
 */
export class TransferWindow {
  /** Transfers at a time that the duration of earlier transfers allows. */
  #size = countFirst
  /** Transfers at a time that the latency of clients allows. */
  #ceiling = maxCount
  #isProbing = true
  #leastMs = Number.POSITIVE_INFINITY
  #endedCount = 0
  /** Transfers of the present round, which has as many as may run at a time. Single ones are slow for many reasons. */
  #roundCount = 0
  /** The shortest time of the round. */
  #roundMs = Number.POSITIVE_INFINITY
  readonly #stores = new Map<StoreId, Known>()
  readonly #slow = new Map<StoreId, SlowStore>()

  /** Most transfers that one store may take part in now. */
  get count(): number {
    return Math.max(minCount, Math.floor(Math.min(this.#size, this.#ceiling)))
  }

  /** The store that holds back transfers; `undefined`: none does. */
  get slowStore(): SlowStore | undefined {
    return this.#slow.values().next().value
  }

  /** Notes that a transfer has succeeded after `tookMs`. */
  ended(tookMs: number): void {
    this.#endedCount++
    if (tookMs >= minLostMs) return
    const isSlow = (ms: number) => ms > this.#leastMs * 2 + transferSlackMs
    // The shortest time is forgotten slowly, because the network or the load may have changed for good.
    this.#leastMs = Math.min(tookMs, this.#leastMs * 1.0001)
    if (!isSlow(tookMs)) this.#size = Math.min(maxCount, this.#size + (this.#isProbing ? 1 : 1 / this.#size))
    this.#roundMs = Math.min(this.#roundMs, tookMs)
    if (++this.#roundCount < this.#size) return
    if (isSlow(this.#roundMs)) this.#slowDown()
    else this.#roundCount = 0
    this.#roundMs = Number.POSITIVE_INFINITY
  }

  /** Even the quickest transfer of a round was slow. */
  #slowDown(): void {
    this.#isProbing = false
    // With so few at a time, it is not their number that makes them slow: the stores are busy with something else.
    if (this.#size <= minCount) this.#leastMs = this.#roundMs
    this.#size = Math.max(minCount, this.#size * 0.7)
    // The next transfers to end began before the decrease, so they do not count.
    this.#roundCount = -this.#size
  }

  /** Takes what a store reports of its clients' latency. A report that was seen before changes nothing. */
  note(store: StoreView): void {
    const known = this.#stores.get(store.id) ?? { reportedAtMs: 0, wasBusy: false, endedCount: 0, usual: new Map() }
    if (store.reportedAtMs === known.reportedAtMs) return
    this.#stores.set(store.id, known)
    const movedCount = this.#endedCount - known.endedCount
    const isQuiet = movedCount === 0
    const isBusy = movedCount >= ((store.reportedAtMs - known.reportedAtMs) / 1000) * busyPerSecond
    // The first report of a busy time is also about what came before: mostly the restart of a store that gets its leaders back now.
    const isAboutTransfers = isBusy && known.wasBusy
    known.reportedAtMs = store.reportedAtMs
    known.wasBusy = isBusy
    known.endedCount = this.#endedCount
    const slow = (['proposeWaitMs', 'loopDelayMs'] as const)
      .map((measure) => judge(store, measure, known, isQuiet))
      .find((found) => found !== undefined)
    // A store that is slow although no leaders move is not helped by moving them more slowly.
    if (slow !== undefined && isAboutTransfers) {
      this.#slow.set(store.id, slow)
      this.#ceiling = Math.max(minCount, this.count / 2)
      return
    }
    this.#slow.delete(store.id)
    for (const id of this.#slow.keys()) {
      if (store.reportedAtMs - this.#stores.get(id)!.reportedAtMs > maxSilentMs) this.#slow.delete(id)
    }
    if (this.#slow.size === 0) this.#ceiling = Math.min(maxCount, this.#ceiling + countStep)
  }
}

function judge(
  store: StoreView,
  measure: SlowStore['measure'],
  { usual }: Known,
  isQuiet: boolean,
): SlowStore | undefined {
  const ms = store[measure]
  if (ms === undefined) return undefined
  const usualMs = usual.get(measure) ?? ms
  // While leaders move, the usual level follows slowly: otherwise the slowness that transfers cause would soon count as usual.
  const share = isQuiet || ms < usualMs ? 0.5 : 0.05
  usual.set(measure, usualMs + (ms - usualMs) * share)
  return ms > usualMs * 1.5 + clientSlackMs ? { storeId: store.id, measure, ms, usualMs } : undefined
}
