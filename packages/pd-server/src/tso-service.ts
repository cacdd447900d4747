import {
  type Clock,
  ClosedError,
  type Counter,
  type Gauge,
  sleep,
  type Telemetry,
  type Timestamp,
} from '@stratakv/core'
import { assert, logicalCount } from '@stratakv/core/internal'
import { invalidCountError, pdBusyError } from './errors.ts'
import type { Metadata } from './metadata.ts'
import { encodeDecimal, encodeJson, metadataKeys, PersistedValues } from './persisted-values.ts'
import { defaultTsoOptions, TsoAllocator, type TsoResult } from './tso.ts'
import {
  type ClockReading,
  continuedClock,
  decodeClockReading,
  maxQuietOffsetMs,
  resumedTimeMs,
  TsoClock,
} from './tso-clock.ts'

export interface TsoServiceDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  /** Persists the upper bound of a TSO window, in Unix ms, and the time from which a restart continues. */
  saveWindow(endMs: number, reading: ClockReading): Promise<void>
  /** Called with the offset when PD's time gets far ahead of the wall clock, and with 0 when that has caught up. */
  readonly onClockOffset?: ((offsetMs: number) => void) | undefined
  /**
   * Called right before timestamps are allocated. @throws PdNotLeaderError if another member may be issuing timestamps
   */
  checkLeadership(): void
}

/**
 * Maximum number of callers waiting for a TSO window to be persisted or for the physical time to advance. Further
 * callers get `PD_BUSY`.
 */
const maxWaiters = 65_536

interface Waiter {
  readonly count: number
  resolve(timestamp: Timestamp): void
  reject(error: unknown): void
}

interface OpenTsoDeps extends Pick<TsoServiceDeps, 'clock' | 'telemetry' | 'onClockOffset'> {
  readonly onTimeJump?: ((jumpMs: number) => void) | undefined
}

/** Returns the reading of the last window. A new or rebuilt PD has none. @throws PD_METADATA_VALUE */
export function savedClockReading(values: PersistedValues): ClockReading | undefined {
  const [reading] = values.decodeAll(metadataKeys.tsoClock, decodeClockReading)
  return reading
}

/** Resumes the TSO after the window and the time in `metadata`. @throws PD_METADATA_VALUE */
export function openTso(
  deps: OpenTsoDeps,
  metadata: Metadata,
  options: { readonly isFailover: boolean; readonly ignoresWallClock: boolean },
): TsoService {
  const { telemetry, onClockOffset, onTimeJump } = deps
  const values = new PersistedValues(metadata)
  const { tsoWindowEnd, tsoClock } = metadataKeys
  const savedEndMs = values.required(tsoWindowEnd, values.safeInteger(tsoWindowEnd))
  const wallMs = deps.clock.unixMs()
  const windowStartMs = savedEndMs === 0 ? wallMs : savedEndMs - defaultTsoOptions.windowMs
  const saved = savedClockReading(values) ?? { timeMs: windowStartMs, unixMs: wallMs }

  const clock = options.ignoresWallClock ? continuedClock(deps.clock, Math.min(saved.unixMs, saved.timeMs)) : deps.clock
  const timeMs = resumedTimeMs(saved, clock.unixMs(), options.isFailover)

  let steadyClock = continuedClock(clock, saved.timeMs)
  const saveWindow = (endMs: number, reading: ClockReading) => {
    const jumpMs = reading.unixMs - steadyClock.unixMs()
    steadyClock = continuedClock(clock, reading.timeMs)
    if (jumpMs > maxQuietOffsetMs) onTimeJump?.(jumpMs)
    return metadata.commit([
      { key: tsoWindowEnd, value: encodeDecimal(endMs) },
      { key: tsoClock, value: encodeJson(options.ignoresWallClock ? { ...reading, isStale: true } : reading) },
    ])
  }
  return new TsoService(
    new TsoAllocator(defaultTsoOptions, savedEndMs, timeMs, clock.now()),
    { clock, telemetry, onClockOffset, saveWindow, checkLeadership: () => metadata.checkLeadership() },
    timeMs,
  )
}

/** Drives a {@link TsoAllocator}: reads the clock, persists TSO windows, and queues callers while they have to wait. */
export class TsoService {
  readonly #allocator: TsoAllocator
  readonly #deps: TsoServiceDeps
  readonly #time: TsoClock
  readonly #events: Counter
  readonly #windowEndGauge: Gauge
  readonly #gapGauge: Gauge
  /** Oldest first. Always empty after `close`. */
  readonly #waiters: Waiter[] = []
  /** The wall clock at the last allocation, to detect that it has stepped backward. */
  #lastUnixMs = 0
  #isOffsetReported = false
  /** True while `#serveWaiters` runs, which it does whenever there are waiters. */
  #serving = false
  /** The window write in flight. There is at most one, so windows become durable in order. */
  #saving: Promise<void> | undefined
  #closed = false

  /** @param timeMs PD's time now: see {@link TsoClock} */
  constructor(allocator: TsoAllocator, deps: TsoServiceDeps, timeMs = deps.clock.unixMs()) {
    this.#time = new TsoClock(timeMs, deps.clock.now())
    this.#allocator = allocator
    this.#deps = deps
    const { telemetry } = deps
    this.#events = telemetry.counter({ name: 'pd_tso_events', help: 'Timestamp allocator events.', labels: ['type'] })
    // PD's alert looks for a change, so the series must exist before the first event.
    this.#events.add(0, 'system_time_slow')
    this.#windowEndGauge = telemetry.gauge({
      name: 'pd_cluster_tso',
      help: 'End of the last persisted TSO window, in Unix ms.',
    })
    this.#gapGauge = telemetry.gauge({
      name: 'pd_cluster_tso_gap_millionseconds',
      help: 'Gap between the TSO physical time and the wall clock when a window was last persisted, in ms.',
    })
  }

  /** The current time in Unix ms. Never behind an issued timestamp, even if the clock has stepped backward. */
  unixMs(): number {
    return Math.max(this.#readClock().timeMs, this.#allocator.physicalMs)
  }

  /** How far PD's time is ahead of the wall clock, in ms. */
  get clockOffsetMs(): number {
    const { timeMs, unixMs } = this.#readClock()
    return timeMs - unixMs
  }

  /**
   * Synchronous fast path: returns the last of `count` timestamps, or `undefined` if the caller must use
   * {@link TsoService.allocate}.
   * @throws PD_INVALID_COUNT, ClosedError, PdNotLeaderError
   */
  tryAllocate(count: number): Timestamp | undefined {
    checkCount(count)
    if (this.#closed) throw new ClosedError('PD')
    // Do not overtake queued callers.
    if (this.#waiters.length > 0) return undefined
    const result = this.#allocateNow(count)
    if (result.kind !== 'granted') return undefined
    this.#renewWindowIfDue()
    return result.timestamp
  }

  /**
   * Allocates `count` consecutive timestamps and returns the last one.
   * @throws PD_INVALID_COUNT, PD_BUSY, ClosedError, PdNotLeaderError, PD_METADATA_POISONED
   */
  async allocate(count: number): Promise<Timestamp> {
    const timestamp = this.tryAllocate(count)
    if (timestamp !== undefined) return timestamp
    if (this.#waiters.length >= maxWaiters) throw pdBusyError('timestamp requests', maxWaiters)
    return new Promise((resolve, reject) => {
      this.#waiters.push({ count, resolve, reject })
      if (!this.#serving) this.#serveWaiters()
    })
  }

  /**
   * Advances the physical time to at least `physicalMs`, so that no lower timestamp is issued. Resolves when the change
   * is durable. @throws the same errors as {@link TsoService.allocate}
   */
  async skipTo(physicalMs: number): Promise<void> {
    this.#time.skipTo(physicalMs, this.#deps.clock.now())
    // The allocation waits until a persisted window covers the new physical time. After a restart, timestamps resume
    // past the end of that window.
    await this.allocate(1)
  }

  /** Rejects the queued callers. Resolves when no window write is in flight. */
  async close(): Promise<void> {
    this.#closed = true
    for (const waiter of this.#waiters.splice(0)) waiter.reject(new ClosedError('PD'))
    await Promise.allSettled([this.#saving])
  }

  /**
   * After `close`, gives up the unused part of the window, so that a restart does not jump ahead of the clock. Only a PD
   * without other members may do that, because no other allocator can have continued from this window. Never rejects:
   * after a failure, the longer window stays valid.
   */
  async releaseWindow(): Promise<void> {
    assert(this.#closed && this.#saving === undefined, 'the service must be closed')
    const endMs = this.#allocator.usedWindowEnd()
    if (endMs !== undefined)
      await this.#deps.saveWindow(endMs, this.#readClock()).catch(() => this.#events.add(1, 'err_save'))
  }

  /** Synchronous, so that nothing can happen between the lease check and the allocation. */
  #allocateNow(count: number): TsoResult {
    const { clock, checkLeadership } = this.#deps
    checkLeadership()
    const { timeMs, unixMs } = this.#readClock()
    if (unixMs < this.#lastUnixMs) this.#events.add(1, 'system_time_slow')
    this.#lastUnixMs = unixMs
    return this.#allocator.allocate(timeMs, clock.now(), count)
  }

  #readClock(): ClockReading {
    return this.#time.readFrom(this.#deps.clock)
  }

  #reportOffset(offsetMs: number): void {
    if (this.#isOffsetReported ? offsetMs > 0 : offsetMs <= maxQuietOffsetMs) return
    this.#isOffsetReported = !this.#isOffsetReported
    this.#deps.onClockOffset?.(offsetMs)
  }

  async #serveWaiters(): Promise<void> {
    this.#serving = true
    const { clock } = this.#deps
    while (this.#waiters.length > 0) {
      const waiter = this.#waiters[0]!
      try {
        const result = this.#allocateNow(waiter.count)
        if (result.kind === 'granted') {
          this.#waiters.shift()
          waiter.resolve(result.timestamp)
        } else if (result.kind === 'window') {
          this.#events.add(1, 'wait_window')
          await (this.#saving ?? this.#save(result.endMs))
        } else {
          // The logical part is exhausted. The wait is at most `forcedStepMs`, even if the clock has stopped.
          this.#events.add(1, 'logical_overflow')
          await sleep(clock, result.delayMs)
        }
      } catch (error) {
        this.#waiters.shift()
        waiter.reject(error)
      }
    }
    this.#serving = false
  }

  #renewWindowIfDue(): void {
    if (this.#saving !== undefined) return
    const endMs = this.#allocator.nextWindowEndIfDue()
    if (endMs === undefined) return
    // Only count the error here. A failed write poisons the metadata store, so callers that later need the window
    // still get an error.
    this.#save(endMs).catch(() => this.#events.add(1, 'err_save'))
  }

  #save(endMs: number): Promise<void> {
    const reading = this.#readClock()
    this.#reportOffset(reading.timeMs - reading.unixMs)
    const saving = this.#deps.saveWindow(endMs, reading).then(
      () => {
        this.#saving = undefined
        this.#allocator.onWindowSaved(endMs)
        this.#events.add(1, 'save')
        this.#windowEndGauge.set(endMs)
        this.#gapGauge.set(this.#allocator.physicalMs - this.#deps.clock.unixMs())
      },
      (error) => {
        this.#saving = undefined
        throw error
      },
    )
    this.#saving = saving
    return saving
  }
}

function checkCount(count: number): void {
  if (!Number.isInteger(count) || count < 1 || count >= logicalCount)
    throw invalidCountError('tso', count, logicalCount - 1)
}
