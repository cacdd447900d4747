import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { goTpcModule, type SqlSession } from '@stratakv/conformance'
import { hasCommand, runCommand } from '../kv/process.ts'

export const tpchScale = 0.01
const queryCount = 22
const rowsPerInsert = 1000

/** TPC-H, with the schema and queries of go-tpc. Its own data has at least six million rows, so `tpchgen-cli` makes ours. */
export interface Tpch {
  /** Create, fill and analyze the tables. */
  readonly setup: readonly string[]
  /** The statements of each query. Q15 also creates and drops a view. */
  readonly queries: readonly (readonly string[])[]
}

/** Returns `undefined` if Go or `tpchgen-cli` is missing. */
export async function generateTpch(): Promise<Tpch | undefined> {
  if (!(await hasCommand('go', 'version')) || !(await hasCommand('tpchgen-cli', '--version'))) return undefined
  const download = await runCommand('go', ['mod', 'download', '-json', 'github.com/pingcap/go-tpc'], goTpcModule)
  // The statements are private constants, and go-tpc does not print their results.
  const read = (name: string) => readFile(join((JSON.parse(download) as { Dir: string }).Dir, 'tpch', name), 'utf8')
  const queries = [...(await read('query.go')).matchAll(/\bq\d+ = `([^`]+)`/g)].map(([, text]) =>
    text!.split(';').filter((sql) => sql.trim() !== ''),
  )
  assert.equal(queries.length, queryCount)
  const setup: string[] = []
  for (const [create, table] of (await read('ddl.go')).matchAll(/CREATE TABLE IF NOT EXISTS (\w+)[^`]+/g))
    setup.push(create, ...(await inserts(table!)), `ANALYZE TABLE ${table} WITH 32 BUCKETS, 8 TOPN`)
  return { setup, queries }
}

async function inserts(table: string): Promise<string[]> {
  const text = await runCommand('tpchgen-cli', ['--scale-factor', `${tpchScale}`, '--tables', table, '--stdout'], '.')
  // Each field ends with a bar, and none has a quote.
  const rows = text
    .trimEnd()
    .split('\n')
    .map((line) => `('${line.slice(0, -1).replaceAll('|', "', '")}')`)
  return Array.from(
    { length: Math.ceil(rows.length / rowsPerInsert) },
    (_, index) => `INSERT INTO ${table} VALUES ${rows.slice(index * rowsPerInsert, (index + 1) * rowsPerInsert)}`,
  )
}

/** Returns the rows of a query, sorted because some queries leave ties. */
export async function runTpchQuery(session: SqlSession, statements: readonly string[]): Promise<string[]> {
  const rows: string[] = []
  for (const sql of statements) rows.push(...(await session.query(sql)).map(String))
  return rows.sort()
}
