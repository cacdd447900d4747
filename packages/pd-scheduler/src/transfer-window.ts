import type { StoreId } from '@stratakv/core'
import type { StoreView } from './cluster-view.ts'

/** Initial number of concurrent transfers per store. In slow start, it doubles with each round of fast transfers. */
const initialWindow = 8
/**
 * Maximum window. At 50 ms per transfer it allows 2,500 transfers per second; a larger window would only lengthen
 * queues.
 */
const maxWindow = 128
/**
 * Minimum window, equal to PD's default `leader-schedule-limit`. Transfers continue at this concurrency no matter how
 * slow the stores are, because balancing leaders may be what relieves the slow stores.
 */
const minWindow = 4
/** A transfer is slow if it takes more than twice the shortest duration plus this slack, which absorbs noise. */
const transferSlackMs = 10
/**
 * Transfers that take at least this long are ignored as samples: their operator step was lost and PD resent it, which
 * does not indicate congestion.
 */
const resendThresholdMs = 2000
/** A store is slow if one of its latency metrics exceeds 1.5 times the baseline plus this slack. */
const latencySlackMs = 5
/** A slow store that has sent no heartbeat for this long no longer throttles transfers. */
const slowStoreExpiryMs = 30_000
/** Amount by which each healthy store heartbeat raises the latency-based window limit. */
const windowIncrement = 16

/** A store whose commit latency or event loop delay is well above its baseline. */
export interface SlowStore {
  readonly storeId: StoreId
  readonly metric: 'commitLatencyMs' | 'loopDelayMs'
  readonly ms: number
  readonly baselineMs: number
}

/** Minimum transfer rate, per second, at which transfers are considered a possible cause of store slowness. */
const busyTransfersPerSecond = 10

interface StoreHistory {
  reportedAtMs: number
  /** True if the transfer rate was at least `busyTransfersPerSecond` in the interval before the last heartbeat. */
  wasBusy: boolean
  /** Number of transfers that had finished in the whole cluster at the store's last heartbeat. */
  finishedCount: number
  /** The baseline of each latency metric while no transfers are running, in ms. */
  readonly baselines: Map<SlowStore['metric'], number>
}

/**
 * As in TCP, a round of fast transfers doubles the window in `slow-start`, and adds one to it in `congestion-avoidance`.
 * The first slow round ends `slow-start` for good.
 */
type Phase = 'slow-start' | 'congestion-avoidance'

/**
 * Congestion control for leader transfers: decides how many concurrent transfers one store may take part in. No fixed
 * limit suits all clusters, so the limit adapts like TCP's congestion window, using two signals. Transfer duration
 * reveals overload within milliseconds. The latency that stores report every ten seconds reveals the impact on clients.
 * Either signal shrinks the window quickly, and the window then grows back slowly.
 */
export class TransferWindow {
  /** The window allowed by transfer durations. Invariant: both limits are between `minWindow` and `maxWindow`. */
  #durationLimit = initialWindow
  /** The window allowed by the latency metrics that stores report. */
  #latencyLimit = maxWindow
  #phase: Phase = 'slow-start'
  /** The baseline with which durations are compared. */
  #minDurationMs = Number.POSITIVE_INFINITY
  #finishedCount = 0
  /**
   * Number of transfers finished in the current round. A round ends when as many transfers have finished as the window
   * allows at once. Congestion is evaluated per round, because a single transfer can be slow for many reasons.
   * It is negative after the window has shrunk.
   */
  #finishedInRound = 0
  /** The shortest duration in the current round. */
  #roundMinDurationMs = Number.POSITIVE_INFINITY
  readonly #stores = new Map<StoreId, StoreHistory>()
  /** Invariant: each of them is in `#stores`. */
  readonly #slowStores = new Map<StoreId, SlowStore>()

  /** The current limit on concurrent transfers per store. */
  get size(): number {
    return Math.max(minWindow, Math.floor(Math.min(this.#durationLimit, this.#latencyLimit)))
  }

  /** The store that is throttling transfers, if any. */
  get slowStore(): SlowStore | undefined {
    return this.#slowStores.values().next().value
  }

  /** Records a successful transfer. */
  onTransferFinished(durationMs: number): void {
    this.#finishedCount++
    if (durationMs >= resendThresholdMs) return
    const isSlow = (ms: number) => ms > this.#minDurationMs * 2 + transferSlackMs
    // The minimum drifts up slowly, because the network or the load may have changed permanently.
    this.#minDurationMs = Math.min(durationMs, this.#minDurationMs * 1.0001)
    const growth = this.#phase === 'slow-start' ? 1 : 1 / this.#durationLimit
    if (!isSlow(durationMs)) this.#durationLimit = Math.min(maxWindow, this.#durationLimit + growth)

    this.#roundMinDurationMs = Math.min(this.#roundMinDurationMs, durationMs)
    if (++this.#finishedInRound < this.#durationLimit) return
    if (isSlow(this.#roundMinDurationMs)) this.#shrinkWindow()
    else this.#finishedInRound = 0
    this.#roundMinDurationMs = Number.POSITIVE_INFINITY
  }

  /** Shrinks the window. Called when even the fastest transfer of a round was slow. */
  #shrinkWindow(): void {
    this.#phase = 'congestion-avoidance'
    // If transfers are slow even at the minimum window, concurrency is not the cause: the stores are busy with other
    // work. Adopt this round's shortest duration as the new baseline.
    if (this.#durationLimit <= minWindow) this.#minDurationMs = this.#roundMinDurationMs
    this.#durationLimit = Math.max(minWindow, this.#durationLimit * 0.7)
    // The next transfers to finish were started before the window shrank, so they do not count toward the length of
    // the next round.
    this.#finishedInRound = -this.#durationLimit
  }

  /** Records the latency metrics in a store's latest heartbeat. A heartbeat that was already seen is ignored. */
  observe(store: StoreView): void {
    const history = this.#stores.get(store.id) ?? {
      reportedAtMs: 0,
      wasBusy: false,
      finishedCount: 0,
      baselines: new Map(),
    }
    if (store.reportedAtMs === history.reportedAtMs) return
    this.#stores.set(store.id, history)

    const transferCount = this.#finishedCount - history.finishedCount
    const isIdle = transferCount === 0
    const isBusy = transferCount >= ((store.reportedAtMs - history.reportedAtMs) / 1000) * busyTransfersPerSecond
    // Blame the transfers only from the second consecutive busy heartbeat on. The first one also covers time before
    // the transfers began, when the store was typically slow for another reason: it had just restarted.
    const isCausedByTransfers = isBusy && history.wasBusy

    history.reportedAtMs = store.reportedAtMs
    history.wasBusy = isBusy
    history.finishedCount = this.#finishedCount

    const slow = (['commitLatencyMs', 'loopDelayMs'] as const)
      .map((metric) => detectSlowness(store, metric, history, isIdle))
      .find((found) => found !== undefined)
    // If transfers are not the cause of the slowness, throttling them does not help.
    if (slow !== undefined && isCausedByTransfers) {
      this.#slowStores.set(store.id, slow)
      this.#latencyLimit = Math.max(minWindow, this.size / 2)
      return
    }

    this.#slowStores.delete(store.id)
    for (const id of this.#slowStores.keys()) {
      if (store.reportedAtMs - this.#stores.get(id)!.reportedAtMs > slowStoreExpiryMs) this.#slowStores.delete(id)
    }
    if (this.#slowStores.size === 0) this.#latencyLimit = Math.min(maxWindow, this.#latencyLimit + windowIncrement)
  }
}

function detectSlowness(
  store: StoreView,
  metric: SlowStore['metric'],
  { baselines }: StoreHistory,
  isIdle: boolean,
): SlowStore | undefined {
  const ms = store[metric]
  if (ms === undefined) return undefined
  const baselineMs = baselines.get(metric) ?? ms
  // While leaders move, the baseline adapts slowly. Otherwise the latency caused by transfers would soon become the
  // baseline.
  const smoothingFactor = isIdle || ms < baselineMs ? 0.5 : 0.05
  baselines.set(metric, baselineMs + (ms - baselineMs) * smoothingFactor)
  return ms > baselineMs * 1.5 + latencySlackMs ? { storeId: store.id, metric, ms, baselineMs } : undefined
}
