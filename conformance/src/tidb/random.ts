import { type Random, seededRandom } from '@stratakv/core'
import { pick } from '../pick.ts'
import { Client, type Clients } from './client.ts'
import { chance } from './column-types.ts'
import type { Difference } from './known-differences.ts'
import { makeRepeatable, type Oracles, synchronousStatistics, withOracles } from './oracles.ts'
import { describeOutcome, isRefusal, outcomeOf } from './outcome.ts'
import { type RandomQuery, randomQuery } from './random-query.ts'
import { type RandomTable, randomTable } from './random-table.ts'
import { countSignatures, reachedSignatureCount } from './reached-signatures.ts'
import { StatementComparison } from './statement-comparison.ts'
import type { TidbSuite, TidbSuiteContext } from './suite.ts'
import { TidbCluster } from './tidb-cluster.ts'
import type { TidbServer } from './tidb-server.ts'
import type { CallDifference } from './tikv-differences.ts'

const defaultQueryCount = 3000
const queriesPerRound = 1000
const tablesPerRound = 4
/** The queries of a batch run on one connection, with the same session variables. */
const queriesPerBatch = 25
const concurrency = 6
const maxPrintedFailures = 200
/** One plan in this many is inspected. */
const planSampleInterval = 5

const timeZones = [
  'UTC',
  '+00:00',
  '+05:45',
  '-11:00',
  'America/New_York',
  'Europe/Berlin',
  'Australia/Lord_Howe',
  'Asia/Shanghai',
]

type Servers = Oracles & { readonly ours: TidbServer }

interface Batch {
  /** A SET statement. */
  readonly settings: string
  readonly queries: readonly RandomQuery[]
}

export const randomSuite: TidbSuite = {
  name: 'random',
  summary: `random tables and statements, compared with unistore (--queries, default ${defaultQueryCount}; --seed)`,
  isDefault: true,
  async run(context) {
    const { binary, seed, queries = defaultQueryCount } = context
    console.log(`     random: seed ${seed}`)
    const cluster = await TidbCluster.start({
      binary,
      apiVersion: 2,
      nodeCount: 1,
      serverArgs: countSignatures(),
      tidbConfig: synchronousStatistics,
    })
    try {
      await makeRepeatable(cluster.tidb)
      await withOracles(binary, async (oracles) => {
        const comparison = new Comparison(context, { ...oracles, ours: cluster.tidb })
        // Each round has its own seed, so that a failure late in a long run can be repeated quickly.
        for (let round = 0; round * queriesPerRound < queries; round++) {
          await comparison.runRound(seed + round, Math.min(queriesPerRound, queries - round * queriesPerRound))
          if (round % 10 === 9) console.log(`     random: ${(round + 1) * queriesPerRound} queries`)
        }
        comparison.report()
      })
    } finally {
      await cluster.remove()
    }
  },
}

class Comparison {
  readonly #context: TidbSuiteContext
  readonly #servers: Servers
  readonly #counts = { queries: 0, same: 0, withRows: 0, errors: 0, refused: 0, wrong: 0, tables: 0, maxRegions: 0 }
  readonly #pushed = { filter: 0, aggregate: 0, either: 0, topN: 0 }
  readonly #explained = new Map<string, number>()

  constructor(context: TidbSuiteContext, servers: Servers) {
    this.#context = context
    this.#servers = servers
  }

  async runRound(seed: number, queryCount: number): Promise<void> {
    const random = seededRandom(seed)
    const database = `random_${seed}`
    const tables = Array.from({ length: tablesPerRound }, (_, index) => randomTable(random, `t${index}`))
    const rowFormat = chance(random, 30) ? 1 : 2
    const batches: Batch[] = []
    for (let left = queryCount; left > 0; left -= queriesPerBatch) {
      const settings = randomSettings(random)
      const queries = Array.from({ length: Math.min(left, queriesPerBatch) }, () => randomQuery(random, tables))
      batches.push({ settings, queries })
    }
    const { ours, unistore, withoutPushdown } = this.#servers
    await Promise.all(
      [ours, unistore, withoutPushdown].map((server) => this.#load(server, database, tables, rowFormat)),
    )
    const work = async (): Promise<void> => {
      const clients: Clients = {
        ours: new Client(ours, database),
        unistore: new Client(unistore, database),
        withoutPushdown: new Client(withoutPushdown, database),
      }
      for (let batch = batches.shift(); batch !== undefined; batch = batches.shift())
        for (const query of batch.queries) await this.#compare(clients, batch.settings, query, seed)
      for (const client of Object.values(clients)) client.close()
    }
    await Promise.all(Array.from({ length: concurrency }, work))
    for (const server of [ours, unistore, withoutPushdown]) {
      const client = new Client(server, 'test')
      await client.run('', `DROP DATABASE ${database}`)
      client.close()
    }
    this.#counts.tables += tables.length
  }

  report(): void {
    const { reporter, seed } = this.#context
    const { queries, same, withRows, errors, refused, wrong, tables, maxRegions } = this.#counts
    const { filter, aggregate, either, topN } = this.#pushed
    const note = (text: string) => console.log(`     random: ${text}`)
    note(`${queries} queries on ${tables} tables of up to ${maxRegions} regions, from seed ${seed}`)
    note(
      `${same} as on unistore: ${withRows} with rows, ${same - withRows - errors} empty, ${errors} with the same error`,
    )
    for (const [reason, count] of [...this.#explained].sort((a, b) => b[1] - a[1])) note(`${count} ${reason}`)
    note(`${reachedSignatureCount()} signatures have reached the store in this run`)
    const planCount = Math.floor(queries / planSampleInterval)
    const pushed = `of ${planCount} plans, ${either} with a filter or an aggregate (${filter} filters, ${aggregate} aggregates), ${topN} with TopN or Limit`
    reporter[wrong === 0 ? 'pass' : 'fail']('random/results', `${wrong} unexplained differences`)
    reporter[refused === 0 ? 'pass' : 'fail']('random/refusals', `${refused} refused`)
    // More than half are expected. With far fewer, the comparison would say little about the coprocessor.
    reporter[either >= planCount / 4 ? 'pass' : 'fail']('random/pushdown', pushed)
  }

  async #load(server: TidbServer, database: string, tables: readonly RandomTable[], rowFormat: number) {
    const admin = await server.connect()
    await admin.execute(`CREATE DATABASE ${database}`, `SET GLOBAL tidb_row_format_version = ${rowFormat}`)
    const load = async ({ name, statements, splits }: RandomTable): Promise<void> => {
      const session = await server.connect(database)
      await session.execute("SET sql_mode = '', time_zone = '+00:00'", statements[0]!)
      if (server === this.#servers.ours) {
        // TiDB rejects some values as split points, such as those that are too long. The table then has fewer regions.
        for (const sql of splits) await outcomeOf(session, sql, false)
        const regions = await session.query(`SHOW TABLE ${name} REGIONS`)
        this.#counts.maxRegions = Math.max(this.#counts.maxRegions, regions.length)
      }
      await session.execute(...statements.slice(1))
      session.close()
    }
    await Promise.all(tables.map(load))
    admin.close()
  }

  async #compare(clients: Clients, settings: string, query: RandomQuery, seed: number): Promise<void> {
    const counts = this.#counts
    const { sql } = query
    // Unistore implements neither of these.
    const ownVariables = `tidb_enable_paging = ${seed % 2}, tidb_opt_projection_push_down = ${Number(seed % 4 > 0)}`
    const comparison = new StatementComparison(clients, ownVariables)
    const { ours, difference } = await comparison.run(query, settings)
    if (++counts.queries % planSampleInterval === 0)
      this.#countPushdown(await clients.ours.pushedOperators(`${settings}, ${ownVariables}`, sql))
    if (difference === undefined) {
      counts.same++
      if ('error' in ours) counts.errors++
      else if (ours.rows.length > 0) counts.withRows++
      return
    }
    const { reason, call, remainder } = await comparison.explain(difference)
    if (reason !== undefined) this.#explained.set(reason, (this.#explained.get(reason) ?? 0) + 1)
    else counts[isRefusal(ours) ? 'refused' : 'wrong']++
    if (!this.#context.isVerbose && (reason !== undefined || counts.refused + counts.wrong > maxPrintedFailures)) return
    const lines = [
      `${reason ?? 'UNEXPLAINED'} (--seed ${seed} --queries ${queriesPerRound})`,
      ...query.table.statements.filter((sql) => /^(CREATE|ALTER)/.test(sql)),
      ...describeDifference(remainder ?? difference, reason !== undefined),
      ...(call === undefined ? [] : [describeCall(call)]),
    ]
    console.log(`     random: ${lines.join('\n       ')}`)
  }

  #countPushdown(operators: ReadonlySet<string>): void {
    const hasFilter = operators.has('Selection')
    const hasAggregate = operators.has('HashAgg') || operators.has('StreamAgg')
    if (hasFilter) this.#pushed.filter++
    if (hasAggregate) this.#pushed.aggregate++
    if (hasFilter || hasAggregate) this.#pushed.either++
    if (operators.has('TopN') || operators.has('Limit')) this.#pushed.topN++
  }
}

function describeDifference(difference: Difference, isExplained: boolean): string[] {
  const { query, settings, ours, unistore, withoutPushdown, isConsistent } = difference
  return [
    settings,
    `${query.sql}${isConsistent ? '' : ' does not return each row once'}`,
    `StrataKV: ${describeOutcome(ours, isExplained ? unistore : withoutPushdown)}`,
    `unistore: ${describeOutcome(unistore, ours)}`,
    `without pushdown: ${describeOutcome(withoutPushdown, ours)}`,
  ]
}

function describeCall({ call, args, isWrite, ours, theirs }: CallDifference): string {
  const values = args.map(({ kind, value }) => `${kind} ${JSON.stringify(value)}`).join(', ')
  return `CALL ${call.sql} of (${values})${isWrite ? ' in a write' : ''} is ${JSON.stringify(ours)}, in TiDB ${JSON.stringify(theirs)}`
}

function randomSettings(random: Random): string {
  return `SET ${[
    `time_zone = '${pick(random, timeZones)}'`,
    `tidb_partition_prune_mode = '${pick(random, ['static', 'dynamic'])}'`,
    `tidb_opt_distinct_agg_push_down = ${chance(random, 25) ? 'ON' : 'OFF'}`,
    // The comparison of calls turns it off for single statements.
    'tidb_enable_vectorized_expression = ON',
  ].join(', ')}`
}
