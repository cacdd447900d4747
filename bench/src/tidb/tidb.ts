import assert from 'node:assert/strict'
import { findTidbServer, type SqlSession, StrataNode, TidbServer, withoutCoprocessorCache } from '@stratakv/conformance'
import { systemClock } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone } from '../clone.ts'
import { hasCommand } from '../kv/process.ts'
import { cpuMicroseconds } from '../process-stats.ts'
import { quantile } from '../profiling-overhead/paired-changes.ts'
import type { Measurement, Report } from '../report.ts'
import { median, rotateForRound } from '../rounds.ts'
import { getsPerSecond, RawGets } from './raw-gets.ts'
import { prepareSysbench, runSysbench, threadCount } from './sysbench.ts'
import { generateTpch, runTpchQuery, tpchScale } from './tpch.ts'

const scripts = ['oltp_point_select', 'oltp_update_non_index', 'oltp_read_write']
/** Each `check` gives the same rows as its `sql`, but with other functions. */
const queries = {
  aggregate: {
    sql: 'SELECT COUNT(*), SUM(k) FROM sbtest1 USE INDEX ()',
    check: 'SELECT COUNT(*), SUM(ABS(k)) FROM sbtest1 USE INDEX ()',
  },
  // One row in a thousand.
  filter: {
    sql: "SELECT id FROM sbtest1 WHERE c LIKE '123%'",
    check: "SELECT id FROM sbtest1 WHERE SUBSTRING(c, 1, 3) = '123'",
  },
  // With a limit, TiDB leaves the order to the store.
  backward: {
    sql: "SELECT id FROM sbtest1 WHERE c LIKE '123%' ORDER BY id DESC LIMIT 100000",
    check: "SELECT id FROM sbtest1 WHERE SUBSTRING(c, 1, 3) = '123'",
  },
}

/** Filters that select the same row in a thousand. Goal: the functions take at most 1.5 times the store's CPU time of the first. */
const filters = { comparison: 'n = 7', arithmetic: 'n * 3 + 1 = 22', 'date-function': 'YEAR(d) = 2007' }

/** `stratakv`, `unistore`, or another commit with its executable. */
interface Build {
  readonly impl: string
  readonly command?: string | undefined
}

/** TiDB on one of the stores. */
interface System extends Build {
  readonly tidb: TidbServer
  /** Missing for unistore, which runs inside TiDB. */
  readonly node: StrataNode | undefined
  readonly session: SqlSession
  readonly bootMs: number
}

interface Settings {
  readonly rowCount: number
  readonly roundCount: number
  /** The length of one trial. */
  readonly seconds: number
}

interface Trial {
  readonly eventCount: number
  readonly seconds: number
}

const clock = systemClock()

export const tidbBench: Bench = {
  name: 'tidb',
  summary: 'boot, sysbench, table scans and TPC-H of an unmodified TiDB on one node, against TiDB on unistore',
  hasSelectableCases: true,
  comparesBuilds: true,
  run,
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick, seed, against, isSelected } = context
  const settings = { rowCount: quick ? 2000 : 100_000, roundCount: quick ? 1 : 3, seconds: quick ? 1 : 3 }
  const durability = 'StrataKV syncs every write; unistore has no network and no durable writes'
  report.begin({ ...settings, threadCount, getsPerSecond, tpchScale, apiVersion: 2, durability })
  const binary = findTidbServer()
  if (binary === undefined)
    return report.note('Skipped: TIDB_SERVER is not set, and there is no `tidb-server` on PATH.')
  if (!(await hasCommand('sysbench', '--version')))
    return report.note('Skipped: there is no `sysbench` on this machine.')

  using clone = against === undefined ? undefined : await Clone.createAndBuild(against)
  const builds: Build[] = [{ impl: 'stratakv' }, { impl: 'unistore' }]
  if (clone !== undefined) builds.push({ impl: against!, command: clone.command })
  const systems: System[] = []
  try {
    for (const build of builds) systems.push(await start(binary, build))
    if (isSelected('first-boot')) await measureBoot(report, binary, systems, settings)
    for (const { tidb, session } of systems) {
      // On unistore the default is optimistic, and sysbench stops at the first write conflict.
      await session.execute("SET GLOBAL tidb_txn_mode = 'pessimistic'", 'SET GLOBAL tidb_enable_auto_analyze = OFF')
      await prepareSysbench(tidb.port, settings.rowCount, seed)
      await session.execute('ANALYZE TABLE sbtest1 WITH 16 BUCKETS, 4 TOPN')
    }
    // The scans come first, before updates leave old versions behind.
    for (const [name, { sql, check }] of Object.entries(queries)) {
      if (!isSelected(name)) continue
      // Despite the seed, sysbench fills the two tables with different values, so their results cannot be compared.
      const rowsOf = async (query: string) => (await systems[0]!.session.query(query)).map(String).sort()
      assert.deepEqual(await rowsOf(sql), await rowsOf(check), `wrong result of ${sql}`)
      await compare(report, name, systems, settings, ({ session }) => repeatQuery(session, sql, settings.seconds / 2))
    }
    if (isSelected('function')) await measureFunctions(report, systems, settings)
    if (isSelected('tpch')) await measureTpch(report, systems, settings)
    if (isSelected('raw-get-p99'))
      await measureRawGets(
        report,
        systems.filter(({ node }) => node),
        settings,
      )
    for (const script of scripts.filter(isSelected)) {
      await compare(report, script, systems, settings, ({ tidb }, round) =>
        runSysbench(tidb.port, { ...settings, script, seed: seed + round }),
      )
    }
    report.note(
      'A /cpu case is the CPU time of TiDB and the store together. All processes share the cores of this machine.',
    )
  } finally {
    for (const system of systems) await remove(system)
  }
}

/** The boot time is that of TiDB, from its start on an empty store until it accepts a connection. */
async function start(binary: string, { impl, command }: Build): Promise<System> {
  const config = '[storage]\napi-version = 2\nenable-ttl = true\n'
  const node = impl === 'unistore' ? undefined : await StrataNode.start({ config, command })
  try {
    const startedAt = clock.now()
    const tidb = await TidbServer.start({
      binary,
      tidbConfig: withoutCoprocessorCache,
      ...(node && { pdAddress: node.pdAddress }),
    })
    const bootMs = clock.now() - startedAt
    return { impl, command, tidb, node, bootMs, session: await tidb.connect() }
  } catch (error) {
    await node?.remove()
    throw error
  }
}

async function remove({ tidb, node }: System): Promise<void> {
  await tidb.remove()
  await node?.remove()
}

/** Reports the sides of a case, ours first, and its ratios to the others. */
function reportSides(
  report: Report,
  common: Omit<Measurement, 'impl' | 'value'>,
  sides: readonly Pick<Measurement, 'impl' | 'value' | 'extraColumns'>[],
): void {
  for (const side of sides) report.measure({ ...common, ...side })
  for (const { impl, value } of sides.slice(1))
    report.ratio({ case: common.case, ratio: sides[0]!.value / value, against: impl, better: common.better })
}

async function measureBoot(report: Report, binary: string, systems: readonly System[], { roundCount }: Settings) {
  const boots = [...systems]
  for (let round = 1; round < roundCount; round++) {
    for (const build of rotateForRound(systems, round)) {
      boots.push(await start(binary, build))
      await remove(boots.at(-1)!)
    }
  }
  const sides = systems.map(({ impl }) => ({
    impl,
    value: median(boots.filter((boot) => boot.impl === impl).map(({ bootMs }) => bootMs)),
  }))
  reportSides(report, { case: 'first-boot', unit: 'ms', better: 'lower' }, sides)
}

async function measureFunctions(report: Report, systems: readonly System[], settings: Settings): Promise<void> {
  const [ours] = systems as [System]
  await ours.session.execute('CREATE TABLE dated (id INT PRIMARY KEY, n INT, d DATETIME)')
  for (let first = 1; first <= settings.rowCount; first += 10_000) {
    const rows = `SELECT id, id % 1000, MAKEDATE(2000 + id % 1000, 45) FROM sbtest1 WHERE id BETWEEN ${first} AND ${first + 9999}`
    await ours.session.execute(`INSERT INTO dated ${rows}`)
  }
  const sides = Object.entries(filters).map(([name, filter]) => ({ name, filter, costsUs: [] as number[] }))
  for (let round = 0; round <= 2 * settings.roundCount; round++) {
    for (const { filter, costsUs } of rotateForRound(sides, round)) {
      const sql = `SELECT id FROM dated WHERE ${filter}`
      assert.equal((await ours.session.query(sql)).length, settings.rowCount / 1000, `wrong result of ${sql}`)
      const before = cpuMicroseconds(ours.node!.pid)
      const { eventCount } = await repeatQuery(ours.session, sql, settings.seconds / 2)
      if (round > 0) costsUs.push((cpuMicroseconds(ours.node!.pid) - before) / eventCount)
    }
  }
  const [plain, ...others] = sides.map(({ name, costsUs }) => ({ impl: name, value: median(costsUs) }))
  for (const side of others)
    reportSides(report, { case: `function/${side.impl}/store-cpu`, unit: 'µs', better: 'lower' }, [side, plain!])
}

/** Goal: all queries together take at most 2.5 times the CPU time on unistore. */
async function measureTpch(report: Report, systems: readonly System[], { roundCount }: Settings): Promise<void> {
  const tpch = await generateTpch()
  if (tpch === undefined) return report.note('Skipped TPC-H: it needs `go`, and `tpchgen-cli` from PyPI or crates.io.')
  for (const { session } of systems) await session.execute(...tpch.setup)
  const sides = systems.map((system) => ({ system, costs: tpch.queries.map(() => ({ totalMs: 0, storeMs: 0 })) }))
  const expected: string[][] = []
  const countedRounds = 2 * roundCount
  // The first round is not counted.
  for (let round = 0; round <= countedRounds; round++) {
    for (const [index, statements] of tpch.queries.entries()) {
      for (const { system, costs } of rotateForRound(sides, round)) {
        const before = cpuOf(system)
        const rows = await runTpchQuery(system.session, statements)
        const [tidbMs, storeMs] = cpuOf(system).map((us, at) => (us - before[at]!) / 1000 / countedRounds)
        expected[index] ??= rows
        assert.deepEqual(rows, expected[index], `the results of Q${index + 1} differ`)
        if (round === 0) continue
        costs[index]!.totalMs += tidbMs! + storeMs!
        costs[index]!.storeMs += storeMs!
      }
    }
  }
  const reportSum = (name: string, start: number, end: number) => {
    const values = sides.map(({ system, costs }) => {
      const sumOf = (part: 'totalMs' | 'storeMs') => costs.slice(start, end).reduce((sum, cost) => sum + cost[part], 0)
      const extraColumns = { 'store ms': system.node ? sumOf('storeMs').toFixed(0) : '' }
      return { impl: system.impl, value: sumOf('totalMs'), extraColumns }
    })
    reportSides(report, { case: `tpch/${name}/cpu`, unit: 'ms', better: 'lower' }, values)
  }
  for (const index of tpch.queries.keys()) reportSum(`q${index + 1}`, index, index + 1)
  reportSum('total', 0, tpch.queries.length)
}

/** The CPU time of TiDB and of the store so far, in microseconds. */
function cpuOf({ tidb, node }: System) {
  return [cpuMicroseconds(tidb.pid), node ? cpuMicroseconds(node.pid) : 0] as const
}

async function repeatQuery(session: SqlSession, sql: string, seconds: number): Promise<Trial> {
  const startedAt = clock.now()
  let eventCount = 0
  for (; clock.now() - startedAt < seconds * 1000; eventCount++) await session.query(sql)
  return { eventCount, seconds: (clock.now() - startedAt) / 1000 }
}

/** Runs a trial on each system in turn. The first round warms up caches and the JIT compiler, and is not counted. */
async function compare(
  report: Report,
  name: string,
  systems: readonly System[],
  { roundCount }: Settings,
  runTrial: (system: System, round: number) => Promise<Trial>,
): Promise<void> {
  const totals = systems.map((system) => ({ system, rates: [] as number[], eventCount: 0, tidbUs: 0, storeUs: 0 }))
  for (let round = 0; round <= roundCount; round++) {
    for (const total of rotateForRound(totals, round)) {
      const before = cpuOf(total.system)
      const { eventCount, seconds } = await runTrial(total.system, round)
      const after = cpuOf(total.system)
      if (round === 0) continue
      total.rates.push(eventCount / seconds)
      total.eventCount += eventCount
      total.tidbUs += after[0] - before[0]
      total.storeUs += after[1] - before[1]
    }
  }
  const rates = totals.map(({ system, rates }) => ({ impl: system.impl, value: median(rates) }))
  reportSides(report, { case: name, unit: 'ops/s', better: 'higher' }, rates)
  const cpu = totals.map(({ system, eventCount, tidbUs, storeUs }) => ({
    impl: system.impl,
    value: (tidbUs + storeUs) / eventCount,
    extraColumns: { 'store µs': system.node ? (storeUs / eventCount).toFixed(0) : '' },
  }))
  reportSides(report, { case: `${name}/cpu`, unit: 'µs', better: 'lower' }, cpu)
}

/** The p99 of raw gets while one connection repeats the aggregate, and of the same gets on the idle node. */
async function measureRawGets(report: Report, systems: readonly System[], { roundCount, seconds }: Settings) {
  const sides: { system: System; gets: RawGets; p99s: Record<'during-aggregate' | 'idle', number[]> }[] = []
  const phases = ['during-aggregate', 'idle'] as const
  try {
    for (const system of systems) {
      const gets = await RawGets.load(system.node!.pdAddress)
      sides.push({ system, gets, p99s: { 'during-aggregate': [], idle: [] } })
      await gets.measure(seconds)
    }
    for (let round = 0; round < roundCount; round++) {
      for (const phase of rotateForRound(phases, round)) {
        for (const { system, gets, p99s } of rotateForRound(sides, round)) {
          const scans = phase === 'idle' ? undefined : repeatQuery(system.session, queries.aggregate.sql, seconds)
          const [latencies] = await Promise.all([gets.measure(seconds), scans])
          p99s[phase].push(quantile(latencies, 0.99))
        }
      }
    }
    for (const phase of phases) {
      const values = sides.map(({ system, p99s }) => ({ impl: system.impl, value: median(p99s[phase]) }))
      reportSides(report, { case: `raw-get-p99/${phase}`, unit: 'ms', better: 'lower' }, values)
    }
  } finally {
    for (const { gets } of sides) await gets.close()
  }
}
