import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { sleep, systemClock } from '@stratakv/core'
import { poll } from '../poll.ts'
import { pushedOperators } from './outcome.ts'
import type { SqlSession } from './sql-session.ts'

/** A check whose expected result is known without an oracle. `session` is in a new database. */
type FeatureCheck = (session: SqlSession, connect: () => Promise<SqlSession>) => Promise<void>

const clock = systemClock()
const maxWaitMs = 60_000

/** Creates `t` with the IDs from 0, `k` = `id` % 10, and `s` = NULL in every fourth row. It has several regions. */
async function createTable(session: SqlSession, rowCount: number): Promise<void> {
  const rows = Array.from({ length: rowCount }, (_, id) => `(${id}, ${id % 10}, ${id % 4 ? `'v${id % 20}'` : 'NULL'})`)
  await session.execute(
    'CREATE TABLE t (id INT PRIMARY KEY, k INT, s VARCHAR(10), KEY k (k), KEY prefix (s(2)))',
    `INSERT INTO t VALUES ${rows.join(', ')}`,
    `SPLIT TABLE t BY (${rowCount / 4}), (${rowCount / 2}), (${rowCount * 2})`,
  )
}

const sumQuery = 'SELECT /*+ AGG_TO_COP() */ SUM(k) FROM t USE INDEX ()'

const pushdown: FeatureCheck = async (session) => {
  await createTable(session, 100)
  const pushed = async (sql: string) => [...(await pushedOperators(session, sql))].sort().join(' ')
  const from = 'FROM t USE INDEX ()'
  const filter = "k IN (1, 2) AND NOT (s LIKE 'v%' OR s IS NULL) AND s <=> 'a'"
  assert.equal(await pushed(`SELECT * ${from} WHERE ${filter}`), 'Selection TableFullScan')
  assert.equal(await pushed(`SELECT * ${from} WHERE k + 1 = 2 LIMIT 1`), 'Limit Selection TableFullScan')
  assert.equal(await pushed(`SELECT * ${from} ORDER BY s LIMIT 1`), 'TableFullScan TopN')
  assert.equal(await pushed(`SELECT /*+ AGG_TO_COP() */ AVG(k), MIN(id) ${from} GROUP BY s`), 'HashAgg TableFullScan')
  assert.equal(await pushed(`SELECT /*+ AGG_TO_COP(), HASH_AGG() */ BIT_OR(k) ${from}`), 'HashAgg TableFullScan')
}

/** TiDB caches only the result of a request that took at least 5 ms. */
const coprocessorCache: FeatureCheck = async (session) => {
  await createTable(session, 1000)
  for (let count = 1000; count < 32_000; count *= 2)
    await session.execute(`INSERT INTO t SELECT id + ${count}, k, s FROM t`)
  await poll(clock, maxWaitMs, 'the coprocessor cache was not hit', async () =>
    assert.match((await session.query(`EXPLAIN ANALYZE ${sumQuery}`)).join(), /copr_cache_hit_ratio: [0.]*[1-9]/),
  )
  const sum = async () => Number(await session.value(sumQuery))
  assert.deepEqual([await sum(), await sum()], [144_000, 144_000])
  await session.execute('UPDATE t SET k = k + 1 WHERE id = 31999')
  assert.equal(await sum(), 144_001)
}

const explainAnalyze: FeatureCheck = async (session) => {
  await createTable(session, 100)
  const plan = await session.query('EXPLAIN ANALYZE SELECT * FROM t USE INDEX () WHERE k < 3')
  const inStore = plan.filter((row) => row[3] === 'cop[tikv]')
  const actualRows = inStore.map((row) => `${/[A-Za-z]+/.exec(row[0]!)![0]} ${row[2]}`)
  assert.deepEqual(actualRows, ['Selection 30', 'TableFullScan 100'])
  for (const row of inStore) assert.match(row[5]!, /tikv_task:/)
}

const analyze: FeatureCheck = async (session) => {
  await createTable(session, 400)
  await session.execute('ANALYZE TABLE t WITH 4 BUCKETS, 2 TOPN')
  const table = `db_name = '${await session.value('SELECT DATABASE()')}' AND table_name = 't'`
  const tableId = await tableIdOf(session)
  const histograms = await session.query(
    `SELECT is_index, hist_id, distinct_count, null_count FROM mysql.stats_histograms WHERE table_id = ${tableId} ORDER BY 1, 2`,
  )
  // The columns `id`, `k` and `s`, and the indexes `k` and `prefix`.
  assert.deepEqual(
    histograms.map((row) => row.slice(2).join(' ')),
    ['400 0', '10 0', '15 100', '10 0', '7 100'],
  )
  assert.equal((await session.query(`SHOW STATS_META WHERE ${table}`))[0]?.[5], '400')
}

function tableIdOf(session: SqlSession): Promise<string> {
  return session.value(
    "SELECT tidb_table_id FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = 't'",
  )
}

/** CRC-64/XZ, bit by bit. */
function crc64(bytes: Uint8Array): bigint {
  const ones = 2n ** 64n - 1n
  let crc = ones
  for (const byte of bytes) {
    crc ^= BigInt(byte)
    for (let bit = 0; bit < 8; bit++) crc = (crc >> 1n) ^ (crc & 1n ? 0xc96c5795d7870f42n : 0n)
  }
  return crc ^ ones
}

/** Unistore's checksum is a constant, so this check encodes the table's pairs itself. */
const checksum: FeatureCheck = async (session) => {
  await session.execute('CREATE TABLE t (id BIGINT PRIMARY KEY CLUSTERED, v TINYINT)')
  const actual = async () => (await session.query('ADMIN CHECKSUM TABLE t'))[0]!.slice(2)
  assert.deepEqual(await actual(), ['0', '0', '0'])

  const ids = [1, 2, 3, 50, 51]
  await session.execute(
    `INSERT INTO t VALUES ${[...ids, 60].map((id) => `(${id}, 0)`).join(', ')}`,
    'UPDATE t SET v = id',
    'DELETE FROM t WHERE id = 60',
  )
  const sortable = (value: bigint) => (value + 2n ** 63n).toString(16)
  const prefix = `74${sortable(BigInt(await tableIdOf(session)))}5f72`
  // Row format 2 with one value: the column ID 2, its end offset, and its byte.
  const pairs = ids.map((id) =>
    Buffer.from([...Buffer.from(`${prefix}${sortable(BigInt(id))}800001000000020100`, 'hex'), id]),
  )
  const expected = [pairs.map(crc64).reduce((a, b) => a ^ b), pairs.length, Buffer.concat(pairs).length].map(String)
  assert.deepEqual(await actual(), expected)
  await session.execute('SPLIT TABLE t BY (0), (2), (10), (20), (100)')
  assert.deepEqual(await actual(), expected, 'with empty regions')
}

const staleRead: FeatureCheck = async (session) => {
  await createTable(session, 100)
  // AS OF TIMESTAMP has a resolution of one millisecond, and PD's clock advances in larger steps.
  await sleep(clock, 200)
  const before = await session.value('SELECT NOW(3)')
  await sleep(clock, 200)
  await session.execute('UPDATE t SET k = k + 1')
  assert.equal(await session.value(sumQuery.replace('FROM t', `FROM t AS OF TIMESTAMP '${before}'`)), '450')
  await session.execute(`START TRANSACTION READ ONLY AS OF TIMESTAMP '${before}'`)
  assert.equal(await session.value('SELECT COUNT(*) FROM t USE INDEX (k) WHERE k = 0'), '10')
  await session.execute('COMMIT', `SET tidb_snapshot = '${before}'`)
  assert.equal(await session.value(sumQuery), '450')
  await session.execute("SET tidb_snapshot = ''")
  assert.equal(await session.value(sumQuery), '550')
}

const followerRead: FeatureCheck = async (session, connect) => {
  await createTable(session, 100)
  const writer = await connect()
  for (const [index, mode] of ['follower', 'leader-and-follower', 'follower', 'closest-replicas'].entries()) {
    await session.execute(`SET tidb_replica_read = '${mode}'`)
    await writer.execute('UPDATE t SET k = k + 1')
    assert.equal(await session.value(sumQuery), `${550 + 100 * index}`, mode)
  }
}

/** The second read uses the timestamp of the first. The store must report the newer version, so that TiDB retries. */
const readCommitted: FeatureCheck = async (session, connect) => {
  await createTable(session, 100)
  const writer = await connect()
  await session.execute("SET tidb_rc_read_check_ts = ON, transaction_isolation = 'READ-COMMITTED'", 'BEGIN PESSIMISTIC')
  assert.equal(await session.value(sumQuery), '450')
  await writer.execute('UPDATE t SET k = k + 1 WHERE id >= 90')
  assert.equal(await session.value(sumQuery), '460')
  await session.execute('COMMIT')
}

const uncommittedWrites: FeatureCheck = async (session, connect) => {
  await createTable(session, 100)
  const writer = await connect()
  await writer.execute('BEGIN PESSIMISTIC', 'UPDATE t SET k = k + 1')
  await session.execute('BEGIN')
  assert.equal(await session.value(sumQuery), '450')
  await writer.execute('COMMIT')
  assert.equal(await session.value(sumQuery), '450')
  await session.execute('COMMIT')
  assert.equal(await session.value(sumQuery), '550')
}

/** TiDB 6.1 uses paging for an index lookup below a LIMIT. The root filter makes it read many pages. */
const paging: FeatureCheck = async (session) => {
  await createTable(session, 2000)
  // A newer TiDB pages every scan by default, and does not show that in the plan.
  const pagesAll = (await session.value('SELECT @@tidb_enable_paging')) === '1'
  await session.execute('SET tidb_enable_paging = ON')
  const matching = Array.from({ length: 2000 }, (_, id) => id).filter((id) => id % 20 === 7 || id % 20 === 2)
  const ascending = matching.sort((a, b) => (a % 10) - (b % 10) || a - b).map(String)
  for (const direction of ['ASC', 'DESC']) {
    const sql = `SELECT id FROM t USE INDEX (k) WHERE k > 0 AND CONCAT(s, '') IN ('v7', 'v2') ORDER BY k ${direction} LIMIT 250`
    if (!pagesAll) assert.match((await session.query(`EXPLAIN ${sql}`)).join('\n'), /paging:true/)
    assert.deepEqual((await session.query(sql)).flat(), direction === 'ASC' ? ascending : ascending.toReversed())
  }
}

/** The store returns only the stored rows of the blacklist, and an operator can use it as with TiKV. */
const blacklist: FeatureCheck = async (session) => {
  await createTable(session, 100)
  const table = 'mysql.expr_pushdown_blacklist'
  const isPushed = async () =>
    (await pushedOperators(session, 'SELECT * FROM t USE INDEX () WHERE k + 1 > 5')).has('Selection')
  const reload = 'ADMIN RELOAD expr_pushdown_blacklist'
  // TiDB's bootstrap has stored this row.
  assert.deepEqual(await session.query(`SELECT name, store_type FROM ${table}`), [['date_add', 'tiflash']])
  assert.equal(await isPushed(), true)
  await session.execute(`INSERT INTO ${table} (name) VALUES ('plus')`, reload)
  assert.equal(await isPushed(), false)
  await session.execute(`DELETE FROM ${table} WHERE name = 'plus'`, reload)
  assert.equal(await isPushed(), true)
}

/** TiDB loses a condition that only TiFlash can evaluate if an index merge reads a virtual column. */
const indexMergeFilter: FeatureCheck = async (session) => {
  await session.execute(
    'CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, d DATE, j JSON, c INT, v INT AS (c * 10), KEY a (a), KEY b (b))',
    "INSERT INTO t (id, a, b, d, j, c) VALUES (1, 5, 0, '2001-01-01', '[1]', 1), (2, 0, 5, '2002-01-01', '[2]', 2)",
    'CREATE TABLE u (id INT PRIMARY KEY, v INT)',
  )
  for (const hint of ['', '/*+ USE_INDEX_MERGE(t, a, b) */']) {
    for (const condition of ['YEAR(d) = 2001', 'id + 1 = 2', "j->'$[0]' = 1"]) {
      const sql = `SELECT ${hint} id, v FROM t WHERE (a = 5 OR b = 5) AND ${condition}`
      assert.deepEqual(await session.query(sql), [['1', '10']], sql)
      await session.execute('REPLACE INTO u VALUES (1, 10), (2, 20)')
      assert.equal(await session.execute(`DELETE FROM u WHERE (id, v) IN (${sql})`), 1, sql)
    }
  }
}

const mariadbResults = new URL('../../../packages/coprocessor/test/testdata/mariadb-results.txt', import.meta.url)

/** Replays the statements on binary strings whose results were recorded from MariaDB. */
const binaryStrings: FeatureCheck = async (session) => {
  const statements = [...readFileSync(mariadbResults, 'utf8').matchAll(/^(.* bytes\b.*) -> \[(.*)\]$/gm)]
  assert(statements.length > 0, 'no results of MariaDB were found')
  for (const [, sql, expected] of statements) {
    // TiDB casts the operands of this OR itself, and skips Unicode spaces when it does.
    if (sql!.includes('s OR u')) continue
    const values = (await session.query(sql!.replace('SELECT', 'SELECT /*+ AGG_TO_COP() */'))).flat()
    assert.equal(values.map((value) => value ?? 'NULL').join(), expected, sql)
  }
}

const ddlHistory: FeatureCheck = async (session) => {
  await createTable(session, 100)
  const database = await session.value('SELECT DATABASE()')
  const jobs = await session.query(`ADMIN SHOW DDL JOBS 1000 WHERE db_name = '${database}'`)
  assert.deepEqual(
    jobs.map((row) => row[3]),
    ['create table', 'create schema'],
  )
  await poll(clock, maxWaitMs, "TiDB's GC worker did not set a safe point", () =>
    session.value("SELECT variable_value FROM mysql.tidb WHERE variable_name = 'tikv_gc_safe_point'"),
  )
  await session.execute('DROP TABLE t', 'RECOVER TABLE t')
  assert.equal(await session.value(sumQuery), '450')
  await session.execute('TRUNCATE TABLE t', 'FLASHBACK TABLE t TO earlier', 'ADMIN CHECK TABLE earlier')
  assert.deepEqual(await session.query('SELECT COUNT(*), (SELECT COUNT(*) FROM t) FROM earlier'), [['100', '0']])
}

/** What the guide lists as unsupported gives an error, and leaves the session usable. */
const limits: FeatureCheck = async (session) => {
  await createTable(session, 100)
  await session.execute('SET tidb_analyze_version = 1')
  await assert.rejects(session.query('ANALYZE TABLE t'), /set tidb_analyze_version = 2/)
  assert.equal(await session.value(sumQuery), '450')
}

export const featureChecks: Readonly<Record<string, FeatureCheck>> = {
  'coprocessor-cache': coprocessorCache,
  pushdown,
  'explain-analyze': explainAnalyze,
  analyze,
  checksum,
  'stale-read': staleRead,
  'follower-read': followerRead,
  'rc-read-check-ts': readCommitted,
  'uncommitted-writes': uncommittedWrites,
  paging,
  blacklist,
  'index-merge-filter': indexMergeFilter,
  'binary-strings': binaryStrings,
  limits,
  'ddl-history': ddlHistory,
}
