import type { Oracles } from './oracles.ts'
import { describeOutcome, isSameOutcome, type Outcome, outcomeOf } from './outcome.ts'
import type { SqlSession } from './sql-session.ts'
import type { TidbServer } from './tidb-server.ts'

/** Statements that run on one connection, in a new database and the time zone UTC. All must succeed. */
export interface Script {
  readonly name: string
  /** Default: 2. */
  readonly rowFormat?: 1 | 2
  /** By default, the outcome of TiDB without pushdown is correct too. */
  readonly acceptsOnlyUnistore?: boolean
  readonly statements: readonly string[]
}

/** The outcomes of the statements of each script. */
export type ScriptOutcomes = ReadonlyMap<Script, readonly Outcome[]>

export interface ExpectedOutcomes {
  readonly unistore: ScriptOutcomes
  readonly withoutPushdown: ScriptOutcomes
}

export interface ScriptRunOptions {
  /** How many scripts run at a time. */
  readonly concurrency: number
  /** Called after each statement. */
  readonly onStatement?: (sql: string) => void
}

export async function runScripts(
  server: TidbServer,
  scripts: readonly Script[],
  { concurrency, onStatement }: ScriptRunOptions,
): Promise<ScriptOutcomes> {
  const outcomes = new Map<Script, Outcome[]>()
  const run = async (session: SqlSession, script: Script): Promise<void> => {
    const database = `script_${scripts.indexOf(script)}`
    await session.execute(`CREATE DATABASE ${database}`, `USE ${database}`, "SET time_zone = '+00:00'")
    outcomes.set(script, [])
    for (const sql of script.statements) {
      const outcome = await outcomeOf(session, sql, sql.includes('ORDER BY'))
      // SPLIT TABLE returns how far scattering has got.
      outcomes.get(script)!.push(sql.startsWith('SPLIT') && 'rows' in outcome ? { rows: [] } : outcome)
      onStatement?.(sql)
    }
    session.close()
  }
  const admin = await server.connect()
  // The row format is a global variable, which a session reads when it starts.
  for (const rowFormat of [1, 2]) {
    await admin.execute(`SET GLOBAL tidb_row_format_version = ${rowFormat}`)
    const queue = scripts.filter((script) => (script.rowFormat ?? 2) === rowFormat)
    const work = async (): Promise<void> => {
      for (let script = queue.shift(); script !== undefined; script = queue.shift())
        await run(await server.connect(), script)
    }
    await Promise.all(Array.from({ length: concurrency }, work))
  }
  admin.close()
  return outcomes
}

export async function expectedOutcomes(oracles: Oracles, scripts: readonly Script[]): Promise<ExpectedOutcomes> {
  const run = (server: TidbServer) => runScripts(server, scripts, { concurrency: 4 })
  const [unistore, withoutPushdown] = await Promise.all([run(oracles.unistore), run(oracles.withoutPushdown)])
  return { unistore, withoutPushdown }
}

export interface ScriptComparison {
  readonly statementCount: number
  /** The statements for which only TiDB without pushdown agrees with StrataKV. */
  readonly unistoreErrors: readonly string[]
  readonly failures: readonly string[]
}

export function compareOutcomes(actual: ScriptOutcomes, expected: ExpectedOutcomes): ScriptComparison {
  const unistoreErrors: string[] = []
  const failures: string[] = []
  let statementCount = 0
  for (const [script, outcomes] of actual) {
    for (const [index, ours] of outcomes.entries()) {
      statementCount++
      const unistore = expected.unistore.get(script)![index]!
      const withoutPushdown = expected.withoutPushdown.get(script)![index]!
      if ('rows' in ours && isSameOutcome(ours, unistore)) continue
      const description = [
        `${script.name}: ${script.statements[index]!.slice(0, 300)}`,
        `StrataKV: ${describeOutcome(ours, unistore)}`,
        `unistore: ${describeOutcome(unistore, ours)}`,
        `without pushdown: ${describeOutcome(withoutPushdown, ours)}`,
      ].join('\n       ')
      if (!script.acceptsOnlyUnistore && 'rows' in ours && isSameOutcome(ours, withoutPushdown))
        unistoreErrors.push(description)
      else failures.push(description)
    }
  }
  return { statementCount, unistoreErrors, failures }
}
