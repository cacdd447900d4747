import { fileURLToPath } from 'node:url'
import { runCommand } from '../kv/process.ts'
import type { ServerUnderTest } from '../kv/servers.ts'
import { openWatchedStore, type Position, type WatchedStore, type WriteKind } from './watched-store.ts'
import type { WriterResult } from './writer.ts'

export const valueBytes = 256
/** Rows per write in the throughput cases. */
export const rowsPerWrite = 32
export const callerCount = 32

export interface Trial {
  readonly seed: number
  readonly durationMs: number
  readonly directory: string
}

/**
 * Measures live throughput by subscribing during unthrottled writes, then catch-up throughput by reading the same
 * changes again.
 */
export async function measureRowsPerSecond(
  server: ServerUnderTest,
  trial: Trial,
): Promise<{ live: number; catchUp: number }> {
  const store = await openWatchedStore(server.target, server.address)
  try {
    const from = await store.position()
    const startedAt = nowMs()
    const consumer = countRows(store, from)
    await consumer.live
    const { acknowledgedAtMs } = await runWriter(server, trial, { rowsPerWrite, rate: 0 })
    const rowCount = acknowledgedAtMs.length * rowsPerWrite
    const live =
      rowCount / (((await consumer.waitForRows(rowCount)) - firstWriteAt(acknowledgedAtMs, startedAt)) / 1000)
    await consumer.stop()
    const catchUpStartedAt = nowMs()
    const catchUpConsumer = countRows(store, from)
    const catchUp = rowCount / (((await catchUpConsumer.waitForRows(rowCount)) - catchUpStartedAt) / 1000)
    await catchUpConsumer.stop()
    return { live, catchUp }
  } finally {
    await store.close()
  }
}

/** Estimates when writing began, to exclude the startup time of the writer process. */
function firstWriteAt(acknowledgedAtMs: readonly number[], startedAt: number): number {
  return Math.max(startedAt, Math.min(...acknowledgedAtMs.slice(0, callerCount)))
}

/**
 * Returns, for each write, the milliseconds from its acknowledgement until the consumer received it, or 0 if the
 * consumer received the write before it was acknowledged.
 */
export async function measureLagsAtHalfLoad(server: ServerUnderTest, trial: Trial): Promise<number[]> {
  const fullLoad = await runWriter(server, { ...trial, durationMs: trial.durationMs / 2 }, { rowsPerWrite: 1, rate: 0 })
  const store = await openWatchedStore(server.target, server.address)
  try {
    const seenAt: number[] = []
    const consumer = countRows(store, await store.position(), (key) => {
      seenAt[Number(decoder.decode(key).split('/')[0])] = nowMs()
    })
    await consumer.live
    const { acknowledgedAtMs } = await runWriter(server, trial, { rowsPerWrite: 1, rate: fullLoad.writesPerSecond / 2 })
    await consumer.waitForRows(acknowledgedAtMs.length)
    await consumer.stop()
    return acknowledgedAtMs.map((at, index) => Math.max(0, seenAt[index]! - at))
  } finally {
    await store.close()
  }
}

const decoder = new TextDecoder()

/** Subscribes at `from` and counts the rows received. */
export function countRows(store: WatchedStore, from: Position, onKey: (key: Uint8Array) => void = () => {}) {
  let seenCount = 0
  let expectedCount = Number.POSITIVE_INFINITY
  let lastReceivedAt = 0
  let finish = () => {}
  const subscription = store.subscribe(from, (keys) => {
    if (keys.length === 0) return
    for (const key of keys) onKey(key)
    seenCount += keys.length
    lastReceivedAt = nowMs()
    if (seenCount >= expectedCount) finish()
  })
  return {
    /** Resolves to the time at which `rowCount` rows had arrived. */
    async waitForRows(rowCount: number): Promise<number> {
      expectedCount = rowCount
      if (seenCount < rowCount) {
        await new Promise<void>((resolve) => {
          finish = resolve
        })
      }
      if (seenCount > rowCount) throw new Error(`${rowCount} rows were written, but ${seenCount} arrived`)
      return lastReceivedAt
    },
    live: subscription.live,
    stop: () => subscription.stop(),
  }
}

export async function runWriter(
  { target, address }: ServerUnderTest,
  { seed, durationMs, directory }: Trial,
  load: { readonly rowsPerWrite: number; readonly rate: number; readonly kind?: WriteKind },
): Promise<WriterResult> {
  const output = await runCommand(
    process.execPath,
    [
      fileURLToPath(new URL('./writer.js', import.meta.url)),
      ...['--target', target, '--address', address, '--callers', `${callerCount}`, '--value-size', `${valueBytes}`],
      ...['--rows-per-write', `${load.rowsPerWrite}`, '--rate', `${load.rate}`, '--kind', load.kind ?? 'raw'],
      ...['--duration', `${durationMs}`, '--seed', `${seed}`],
    ],
    directory,
  )
  return JSON.parse(output) as WriterResult
}

export function quantile(values: readonly number[], fraction: number): number {
  const sorted = values.toSorted((left, right) => left - right)
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * fraction))]!
}

/** Reads the system-wide monotonic clock, which the writer process also uses. */
function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6
}
