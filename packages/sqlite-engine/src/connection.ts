import { FileIoError, KiB } from '@stratakv/core'
import { createCorruptionError } from '@stratakv/core/internal'
import { checksumBytes, pageBytes } from './page-files.ts'
import { type SqliteApi, SqliteInstance } from './sqlite-instance.ts'
import { type Files, registerVfs, resultCodes } from './vfs.ts'

/** Constants of sqlite3.h. */
const openReadWriteCreate = 0x6
const controlReserveBytes = 38
const blobType = 4
const transient = -1

/**
 * The only connection to a database. It needs no closing, because it owns nothing but its instance's memory.
 * Its calls block the thread, and throw EngineCorruptionError, NoSpaceError or FileIoError.
 */
export class Connection {
  readonly sqlite = new SqliteInstance()
  readonly files: Files
  readonly #api = this.sqlite.api
  readonly #pointer: number
  #walStatus: Statement | undefined
  #scratch = 0
  #scratchBytes = 0
  #fileError: Error | undefined

  constructor(files: Files) {
    this.files = files
    registerVfs(this.sqlite, files, (error) => {
      this.#fileError ??= error
    })
    const out = this.scratch(KiB(16))
    const code = this.#api.sqlite3_open_v2(this.sqlite.allocateString('main'), out, openReadWriteCreate, 0)
    this.#pointer = this.sqlite.view.getInt32(out, true)
    this.check(code)
    // An exclusive connection needs no shared memory for its WAL. With `full`, SQLite calls xSync at each commit.
    this.execute(
      `pragma locking_mode = exclusive; pragma synchronous = full; pragma wal_autocheckpoint = 0; pragma temp_store = memory`,
    )
  }

  /** Formats an empty file. This is not atomic. */
  create(schema: string): void {
    this.execute(`pragma journal_mode = memory; pragma page_size = ${pageBytes}`)
    this.check(
      this.#api.sqlite3_file_control(
        this.#pointer,
        0,
        controlReserveBytes,
        this.sqlite.allocateStruct([checksumBytes]),
      ),
    )
    this.execute(`pragma auto_vacuum = incremental; begin; ${schema}; commit; pragma journal_mode = wal`)
  }

  execute(sql: string): void {
    const text = this.sqlite.allocateString(sql)
    const code = this.#api.sqlite3_exec(this.#pointer, text, 0, 0, 0)
    this.#api.sqlite3_free(text)
    this.check(code)
  }

  /** The statement lives as long as the connection. */
  prepare(sql: string): Statement {
    const out = this.scratch(4)
    this.check(this.#api.sqlite3_prepare_v2(this.#pointer, this.sqlite.allocateString(sql), -1, out, 0))
    return new Statement(this, this.sqlite.view.getInt32(out, true))
  }

  /** Does nothing if an error has already made SQLite roll back. */
  rollBack(): void {
    this.files.wal.discard()
    if (this.#api.sqlite3_get_autocommit(this.#pointer) === 0) this.execute('rollback')
  }

  /** The number of rows that the last statement has changed. */
  get changeCount(): number {
    return this.#api.sqlite3_changes(this.#pointer)
  }

  /** The number of committed frames in the WAL. After a crash, torn frames may follow them. */
  walFrameCount(): number {
    this.#walStatus ??= this.prepare('pragma wal_checkpoint(noop)')
    return this.#walStatus.queryNumber(1)!
  }

  get lastRowId(): number {
    return Number(this.#api.sqlite3_last_insert_rowid(this.#pointer))
  }

  /** Returns a pointer to memory that is valid until the next call. */
  scratch(length: number): number {
    if (length <= this.#scratchBytes) return this.#scratch
    const larger = this.sqlite.allocate(length)
    this.#api.sqlite3_free(this.#scratch)
    this.#scratch = larger
    this.#scratchBytes = length
    return larger
  }

  /** Throws the error for a result code, and any file error that SQLite has ignored. */
  check(code: number): void {
    const fileError = this.#fileError
    if (code === resultCodes.ok && fileError === undefined) return
    this.#fileError = undefined
    if (fileError !== undefined) throw fileError
    const { path } = this.files.database
    const message = this.sqlite.readString(this.#api.sqlite3_errmsg(this.#pointer))
    if (code === resultCodes.corrupt || code === resultCodes.notADatabase) throw createCorruptionError(path, message)
    throw new FileIoError(path, 'query', `EIO (SQLite error ${code}: ${message})`)
  }
}

/** A prepared statement. Parameters count from 1 and columns from 0, as in SQLite. */
export class Statement {
  readonly #connection: Connection
  readonly #api: SqliteApi
  readonly #pointer: number

  constructor(connection: Connection, pointer: number) {
    this.#connection = connection
    this.#api = connection.sqlite.api
    this.#pointer = pointer
  }

  /** Copies `bytes`. @param prefix a byte to put in front of them */
  bindBytes(parameter: number, bytes: Uint8Array, prefix?: number): this {
    const connection = this.#connection
    const length = bytes.length + (prefix === undefined ? 0 : 1)
    const at = connection.scratch(length)
    if (prefix !== undefined) connection.sqlite.bytes[at] = prefix
    connection.sqlite.bytes.set(bytes, at + length - bytes.length)
    connection.check(this.#api.sqlite3_bind_blob(this.#pointer, parameter, at, length, transient))
    return this
  }

  /** `undefined` is NULL. */
  bindNumber(parameter: number, value: number | undefined): this {
    this.#connection.check(
      value === undefined
        ? this.#api.sqlite3_bind_null(this.#pointer, parameter)
        : this.#api.sqlite3_bind_double(this.#pointer, parameter, value),
    )
    return this
  }

  /** Moves to the next row. If there is one, the caller must `reset` the statement or step to its end. */
  step(): boolean {
    const code = this.#api.sqlite3_step(this.#pointer)
    if (code === resultCodes.row) return true
    this.reset()
    this.#connection.check(code === resultCodes.done ? resultCodes.ok : code)
    return false
  }

  reset(): void {
    this.#api.sqlite3_reset(this.#pointer)
  }

  /** Runs a query for one number. */
  queryNumber(column = 0): number | undefined {
    if (!this.step()) return undefined
    const value = this.number(column)
    this.reset()
    return value
  }

  isBlob(column: number): boolean {
    return this.#api.sqlite3_column_type(this.#pointer, column) === blobType
  }

  number(column: number): number {
    return this.#api.sqlite3_column_double(this.#pointer, column)
  }

  /** Returns a view of SQLite's memory, which is valid until the next call into SQLite. */
  blob(column: number, skippedBytes = 0): Uint8Array {
    const at = this.#api.sqlite3_column_blob(this.#pointer, column)
    const end = at + this.#api.sqlite3_column_bytes(this.#pointer, column)
    return this.#connection.sqlite.bytes.subarray(at + skippedBytes, end)
  }
}
