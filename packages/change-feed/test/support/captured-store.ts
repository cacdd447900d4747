import { v1 } from '@stratakv/api-v2'
import {
  type ApiVersion,
  type Clock,
  type KvContext,
  type KvEngine,
  keyInRange,
  noTelemetry,
  type Region,
  type RegionId,
  type Timestamp,
} from '@stratakv/core'
import { ByteQuota } from '@stratakv/core/internal'
import { createMemoryEngine } from '@stratakv/memory'
import { LocalRegions, simulatedClock } from '@stratakv/testkit'
import { ChangeCapture, type ChangeEvent, ChangeQueue, type SubscriptionRequest } from '../../src/index.ts'

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const text = (from: Uint8Array): string => new TextDecoder().decode(from)

/** One region with all keys. */
const wholeRegion: Region = {
  id: 1,
  startKey: new Uint8Array(0),
  endKey: new Uint8Array(0),
  epoch: { confVer: 1, version: 1 },
  peers: [{ id: 2, storeId: 1, role: 'voter' }],
}

export interface CapturedStoreOptions {
  readonly apiVersion?: ApiVersion
  /** Called after a write reaches the engine and before observers are notified. */
  readonly beforeNotify?: () => Promise<void>
  readonly memoryBytes?: number
  readonly scanConcurrency?: number
  readonly maxScanCount?: number
  readonly clock?: Clock
}

/** Regions in memory whose changes are captured. */
export class CapturedStore {
  readonly regions: LocalRegions
  readonly capture: ChangeCapture
  readonly memory: ByteQuota
  safePoint: Timestamp | Error = 0n
  resolvedTs: Timestamp | undefined
  observerCount = 0
  /** How often subscribers began to wait for a resolved timestamp. */
  waitingCount = 0
  /** Number of writes of each region that the engine has. It is the index of the last one in the region's log. */
  readonly #writeCounts = new Map<RegionId, number>()

  constructor(options: CapturedStoreOptions = {}) {
    this.memory = new ByteQuota(options.memoryBytes ?? 1 << 30)
    const engine = this.#counting(createMemoryEngine(), options.beforeNotify)
    this.regions = new LocalRegions({ engine, storeId: 1, regions: [wholeRegion] })
    this.capture = new ChangeCapture(
      {
        clock: options.clock ?? simulatedClock(),
        telemetry: noTelemetry(),
        apiVersion: options.apiVersion ?? v1(),
        snapshot: (context) => this.#snapshot(context),
        safePoint: async () => {
          if (this.safePoint instanceof Error) throw this.safePoint
          return this.safePoint
        },
        leaderOf: () => undefined,
        resolvedTs: () => this.resolvedTs,
        requestResolvedTs: () => {
          this.waitingCount++
        },
        observe: (observer) => {
          this.observerCount++
          const stop = this.regions.observe(observer)
          return () => {
            this.observerCount--
            stop()
          }
        },
      },
      {
        scanConcurrency: options.scanConcurrency ?? 6,
        maxScanCount: options.maxScanCount ?? 100,
        scanBytesPerSecond: Number.POSITIVE_INFINITY,
      },
    )
  }

  #snapshot(context: KvContext) {
    const index = this.#writeCounts.get(context.regionId) ?? 0
    return { snapshot: this.regions.snapshot(context), index }
  }

  #counting(engine: KvEngine, beforeNotify?: () => Promise<void>): KvEngine {
    const counted: KvEngine = Object.create(engine)
    return Object.assign(counted, {
      snapshot: () => engine.snapshot(),
      write: async (...[batch, options]: Parameters<KvEngine['write']>) => {
        const written = engine.write(batch, options)
        const region = this.regions.regions.find(({ startKey, endKey }) => keyInRange(batch[0]!.key, startKey, endKey))!
        this.#writeCounts.set(region.id, (this.#writeCounts.get(region.id) ?? 0) + 1)
        await written
        await beforeNotify?.()
      },
    })
  }
}

export const defaultRequest: SubscriptionRequest = {
  regionId: 1,
  requestId: 7,
  epoch: wholeRegion.epoch,
  checkpoint: 0n,
  mode: 'transactional',
  range: { start: new Uint8Array(0), end: new Uint8Array(0) },
  includeOldValues: false,
}

/** A stream that is read only when the test calls `read`. */
export class TestStream {
  readonly queue: ChangeQueue

  constructor({ memory }: CapturedStore) {
    this.queue = new ChangeQueue({ sharedQuota: memory, maxStreamBytes: memory.limitBytes / 2, onEvent: () => {} })
  }

  /** All events that are waiting. */
  read(): ChangeEvent[] {
    const events: ChangeEvent[] = []
    while (this.queue.eventCount > 0) events.push(...this.queue.shift(1 << 20))
    return events
  }
}

/** One event as a line of text, or several lines for rows. */
export function formatEvent(event: ChangeEvent): string[] {
  switch (event.type) {
    case 'initialized':
      return ['initialized']
    case 'resolved':
      return [...event.timestamps.values()].map((timestamp) => `resolved ${timestamp}`)
    case 'ended':
      return [`ended: ${event.error.name}`]
    case 'rows':
      return event.rows.map((row) => {
        const value = row.value.length > 20 ? `${row.value.length} bytes` : text(row.value)
        const parts = [row.stage, row.operation, text(row.key), value && `= ${value}`, `start ${row.startTs}`]
        if (row.commitTs !== 0n) parts.push(`commit ${row.commitTs}`)
        if (row.expiresAtUnixSeconds !== 0) parts.push(`expires ${row.expiresAtUnixSeconds}`)
        if (row.oldValue !== undefined) parts.push(`before ${text(row.oldValue)}`)
        return parts.filter(Boolean).join(' ')
      })
  }
}
