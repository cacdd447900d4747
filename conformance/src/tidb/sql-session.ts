import { isUtf8 } from 'node:buffer'
import { type Connection, createConnection, type FieldPacket } from 'mysql2/promise'

/** The values of a row as the server sent them: UTF-8 text, `0x` and hex digits for other bytes, or null for NULL. */
export type Row = readonly (string | null)[]

/** The type of a column in a result. */
export interface ResultType {
  /** Its number in MySQL's protocol. */
  readonly type: number
  readonly isBinary: boolean
}

const binaryCollation = 63

/** The server answered a statement with an error, or closed the connection. */
export class SqlError extends Error {
  override readonly name = 'SqlError'
  /** MySQL's error number, or 0 if the connection was lost. */
  readonly errno: number
  /** The server's message, without the statement. */
  readonly reason: string

  constructor(sql: string, cause: Error & { readonly errno?: number; readonly sqlState?: string }) {
    const errno = cause.sqlState === undefined ? 0 : (cause.errno ?? 0)
    super(`error ${errno} (${cause.message}) in: ${sql.slice(0, 500)}`, { cause })
    this.errno = errno
    this.reason = cause.message
  }
}

/** One connection to a TiDB server, as root. Values are not converted, so that no digit or byte is lost. */
export class SqlSession {
  readonly #connection: Connection

  private constructor(connection: Connection) {
    this.#connection = connection
  }

  static async open(port: number, database: string): Promise<SqlSession> {
    const connection = await createConnection({
      host: '127.0.0.1',
      port,
      user: 'root',
      database,
      charset: 'utf8mb4_bin',
      typeCast: false,
      rowsAsArray: true,
      connectTimeout: 60_000,
      // Otherwise a parser is compiled for each new list of columns, and a stack trace is captured for each statement.
      disableEval: true,
      trace: false,
    })
    // The next statement reports a lost connection.
    connection.on('error', () => {})
    return new SqlSession(connection)
  }

  /**
   * @returns the rows, or none for a statement without a result set
   * @throws SqlError
   */
  async query(sql: string): Promise<Row[]> {
    const [result] = await this.#run(sql)
    return Array.isArray(result) ? (result as (Buffer | null)[][]).map((row) => row.map(textOf)) : []
  }

  /** Returns the type of each column of the result. @throws SqlError */
  async columnTypes(sql: string): Promise<ResultType[]> {
    return (await this.#run(sql))[1].map(({ columnType, characterSet }) => ({
      type: columnType!,
      isBinary: characterSet === binaryCollation,
    }))
  }

  /** Returns the first value of the first row, and throws if it is missing or NULL. */
  async value(sql: string): Promise<string> {
    const value = (await this.query(sql))[0]?.[0]
    if (value === undefined || value === null) throw new Error(`no value from: ${sql}`)
    return value
  }

  /**
   * Runs statements in order.
   *
   * @returns the number of rows that they affected
   * @throws SqlError
   */
  async execute(...statements: readonly string[]): Promise<number> {
    let affectedRows = 0
    for (const sql of statements)
      affectedRows += ((await this.#run(sql))[0] as { affectedRows?: number }).affectedRows ?? 0
    return affectedRows
  }

  close(): void {
    this.#connection.destroy()
  }

  async #run(sql: string): Promise<[unknown, FieldPacket[]]> {
    try {
      return await this.#connection.query(sql)
    } catch (error) {
      throw new SqlError(sql, error as Error)
    }
  }
}

function textOf(value: Buffer | null): string | null {
  if (value === null) return null
  return isUtf8(value) ? value.toString() : `0x${value.toString('hex')}`
}
