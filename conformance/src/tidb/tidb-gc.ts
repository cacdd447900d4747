import { PdHttpClient } from '@stratakv/client/pd-http'
import type { Timestamp } from '@stratakv/core'
import type { SqlSession } from './sql-session.ts'

/** TiDB checks once a minute whether a round is due, waits a minute between rounds, and sleeps 100 s within each. */
export const maxGcRoundMs = 600_000

/** Follows the rounds of TiDB's GC in its log. */
export class TidbGcLog {
  /** The safe points of the rounds that ran from their start to the new safe point in PD, since the last `reset`. */
  readonly completed: Timestamp[] = []
  #hasStarted = false

  readonly onLine = (line: string): void => {
    if (line.includes('[gc worker] starts the whole job')) this.#hasStarted = true
    const safePoint = /\[gc worker\] sent safe point to PD.*"safe point"=(\d+)/.exec(line)?.[1]
    if (safePoint !== undefined && this.#hasStarted) this.completed.push(BigInt(safePoint))
  }

  reset(): void {
    this.completed.length = 0
    this.#hasStarted = false
  }
}

/** Makes TiDB forget its last round, so that the next one is due at once instead of after ten minutes. */
export async function makeGcDue(session: SqlSession): Promise<void> {
  await session.execute("DELETE FROM mysql.tidb WHERE variable_name = 'tikv_gc_last_run_time'")
}

/** The GC safe point and the service safe points. `JSON.parse` would round them, so the text is searched instead. */
export async function readSafePoints(
  pdAddress: string,
): Promise<{ readonly gc: Timestamp; readonly services: ReadonlyMap<string, Timestamp> }> {
  const text = await (await fetch(`http://${pdAddress}/pd/api/v1/gc/safepoint`)).text()
  const services = [...text.matchAll(/"service_id": *"([^"]+)"[^}]*"safe_point": *(\d+)/g)]
  const gc = /"gc_safe_point": *(\d+)/.exec(text)?.[1]
  if (gc === undefined) throw new Error(`PD reports no safe point: ${text}`)
  return { gc: BigInt(gc), services: new Map(services.map(([, id, safePoint]) => [id!, BigInt(safePoint!)])) }
}

/** Moves PD's timestamps ahead. TiDB takes the time for its GC from them, and keeps at least ten minutes of history. */
export async function skipTime(pdAddress: string, now: Timestamp, durationMs: number): Promise<void> {
  const tso = `${now + (BigInt(durationMs) << 18n)}`
  await new PdHttpClient({ endpoints: [pdAddress] }).change('POST', '/admin/reset-ts', { tso })
}
