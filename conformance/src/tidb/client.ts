import { type Outcome, outcomeOf, pushedOperators } from './outcome.ts'
import { type ResultType, SqlError, type SqlSession } from './sql-session.ts'
import type { TidbServer } from './tidb-server.ts'

/** A connection to TiDB on StrataKV, and to each of the oracles. */
export type Clients = Readonly<Record<'ours' | 'unistore' | 'withoutPushdown', Client>>

/** A connection that is opened again after TiDB has closed it, which it does when its planner panics. */
export class Client {
  readonly #server: TidbServer
  readonly #database: string
  #session: SqlSession | undefined
  #settings = ''

  constructor(server: TidbServer, database: string) {
    this.#server = server
    this.#database = database
  }

  /**
   * The outcome of an UPDATE or a DELETE is the number of its rows. It is rolled back.
   * @param settings a SET statement, or empty
   */
  async run(settings: string, sql: string, isOrdered = false): Promise<Outcome> {
    const outcome = await this.#runOnce(settings, sql, isOrdered)
    // Some index lookups crash unistore, which also ends the statements of all other connections.
    const hasCrashed = this.#server.usesUnistore && 'error' in outcome && outcome.error.errno === 0
    return hasCrashed ? this.#runOnce(settings, withoutIndexes(sql), isOrdered) : outcome
  }

  async #runOnce(settings: string, sql: string, isOrdered: boolean): Promise<Outcome> {
    const session = await this.#sessionWith(settings)
    const outcome = await (/^(UPDATE|DELETE)/.test(sql) ? tryWrite(session, sql) : outcomeOf(session, sql, isOrdered))
    // TiDB sends the error of a panic before it closes the connection.
    if ('error' in outcome && [0, 1105].includes(outcome.error.errno)) this.close()
    return outcome
  }

  async pushedOperators(settings: string, sql: string): Promise<ReadonlySet<string>> {
    return (await this.#attempt(settings, (session) => pushedOperators(session, sql))) ?? new Set()
  }

  /** Returns `undefined` if TiDB rejects the query. */
  columnTypes(settings: string, sql: string): Promise<ResultType[] | undefined> {
    return this.#attempt(settings, (session) => session.columnTypes(sql))
  }

  close(): void {
    this.#session?.close()
    this.#session = undefined
    this.#settings = ''
  }

  async #attempt<T>(settings: string, use: (session: SqlSession) => Promise<T>): Promise<T | undefined> {
    try {
      return await use(await this.#sessionWith(settings))
    } catch (error) {
      if (!(error instanceof SqlError)) throw error
      this.close()
      return undefined
    }
  }

  #sessionWith(settings: string): Promise<SqlSession> {
    return this.#prepare(settings).catch(async (error: unknown) => {
      this.close()
      await this.#server.recoverUnistore(error)
      return this.#prepare(settings)
    })
  }

  async #prepare(settings: string): Promise<SqlSession> {
    this.#session ??= await this.#server.connect(this.#database)
    if (settings !== this.#settings) await this.#session.execute(settings)
    this.#settings = settings
    return this.#session
  }
}

/** Makes a random statement scan its tables. */
function withoutIndexes(sql: string): string {
  return sql.replace(/((?:FROM|UPDATE|IGNORE) t\d(?: AS b)?)\b(?: USE INDEX \(.*?\))?/g, '$1 USE INDEX ()')
}

async function tryWrite(session: SqlSession, sql: string): Promise<Outcome> {
  try {
    // It takes no locks, for which other connections would wait.
    return { rows: [[`${await session.execute('BEGIN OPTIMISTIC', sql)}`]] }
  } catch (error) {
    if (error instanceof SqlError) return { error }
    throw error
  } finally {
    await session.execute('ROLLBACK').catch(() => {})
  }
}
