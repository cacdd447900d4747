import { type Random, seededRandom } from '@stratakv/core'
import { pick } from '../pick.ts'
import { chance } from './column-types.ts'
import { explainDifference } from './known-differences.ts'
import { makeRepeatable, type Oracles, withOracles } from './oracles.ts'
import { describeOutcome, isRefusal, isSameOutcome, type Outcome, outcomeOf, pushedOperators } from './outcome.ts'
import { type RandomQuery, randomQuery } from './random-query.ts'
import { type RandomTable, randomTable } from './random-table.ts'
import { SqlError, type SqlSession } from './sql-session.ts'
import type { TidbSuite, TidbSuiteContext } from './suite.ts'
import { TidbCluster } from './tidb-cluster.ts'
import type { TidbServer } from './tidb-server.ts'

const defaultQueryCount = 3000
const queriesPerRound = 1000
const tablesPerRound = 4
/** The queries of a batch run on one connection, with the same session variables. */
const queriesPerBatch = 25
const concurrency = 6
const maxPrintedFailures = 30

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
type Clients = Record<keyof Servers, Client>

interface Batch {
  /** A SET statement. */
  readonly settings: string
  readonly queries: readonly RandomQuery[]
}

export const randomSuite: TidbSuite = {
  name: 'random',
  summary: `random tables and queries, compared with unistore (--queries, default ${defaultQueryCount}; --seed)`,
  isDefault: true,
  async run(context) {
    const { binary, seed, queries = defaultQueryCount } = context
    console.log(`     random: seed ${seed}`)
    const cluster = await TidbCluster.start({ binary, apiVersion: 2, nodeCount: 1 })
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

/** A connection that is opened again after TiDB has closed it, which it does when its planner panics. */
class Client {
  readonly #server: TidbServer
  readonly #database: string
  readonly #setup: readonly string[]
  #session: SqlSession | undefined
  #settings = ''

  constructor(server: TidbServer, database: string, setup: readonly string[] = []) {
    this.#server = server
    this.#setup = setup
    this.#database = database
  }

  async run(settings: string, { sql, isOrdered }: RandomQuery): Promise<Outcome> {
    const outcome = await outcomeOf(await this.#sessionWith(settings), sql, isOrdered)
    if ('error' in outcome) this.close()
    return outcome
  }

  async pushedOperators(settings: string, { sql }: RandomQuery): Promise<ReadonlySet<string>> {
    try {
      return await pushedOperators(await this.#sessionWith(settings), sql)
    } catch (error) {
      if (!(error instanceof SqlError)) throw error
      this.close()
      return new Set()
    }
  }

  close(): void {
    this.#session?.close()
    this.#session = undefined
    this.#settings = ''
  }

  async #sessionWith(settings: string): Promise<SqlSession> {
    if (this.#session === undefined) {
      this.#session = await this.#server.connect(this.#database)
      await this.#session.execute(...this.#setup)
    }
    if (settings !== this.#settings) await this.#session.execute(settings)
    this.#settings = settings
    return this.#session
  }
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
    const sessions = await Promise.all(
      [ours, unistore, withoutPushdown].map((server) => this.#load(server, database, tables, rowFormat)),
    )
    const work = async (): Promise<void> => {
      const clients: Clients = {
        // Unistore does not implement paging.
        ours: new Client(ours, database, [`SET tidb_enable_paging = ${seed % 2}`]),
        unistore: new Client(unistore, database),
        withoutPushdown: new Client(withoutPushdown, database),
      }
      for (let batch = batches.shift(); batch !== undefined; batch = batches.shift())
        for (const query of batch.queries) await this.#compare(clients, batch.settings, query, seed)
      for (const client of Object.values(clients)) client.close()
    }
    await Promise.all(Array.from({ length: concurrency }, work))
    await Promise.all(sessions.map((session) => session.execute(`DROP DATABASE ${database}`)))
    for (const session of sessions) session.close()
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
    const pushed = `${either} with a filter or an aggregate (${filter} filters, ${aggregate} aggregates), ${topN} with TopN or Limit`
    reporter[wrong === 0 ? 'pass' : 'fail']('random/results', `${wrong} unexplained differences`)
    reporter[refused === 0 ? 'pass' : 'fail']('random/refusals', `${refused} refused`)
    // More than half are expected. With far fewer, the comparison would say little about the coprocessor.
    reporter[either >= queries / 4 ? 'pass' : 'fail']('random/pushdown', pushed)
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
    return admin
  }

  async #compare(clients: Clients, settings: string, query: RandomQuery, seed: number): Promise<void> {
    const counts = this.#counts
    const [ours, unistore] = await Promise.all([
      clients.ours.run(settings, query),
      clients.unistore.run(settings, query),
    ])
    counts.queries++
    if ('rows' in ours) this.#countPushdown(await clients.ours.pushedOperators(settings, query))
    if (!isRefusal(ours) && isSameOutcome(ours, unistore)) {
      counts.same++
      if ('error' in ours) counts.errors++
      else if (ours.rows.length > 0) counts.withRows++
      return
    }
    const withoutPushdown = await clients.withoutPushdown.run(settings, query)
    const reason = isRefusal(ours) ? undefined : explainDifference({ query, settings, ours, unistore, withoutPushdown })
    if (reason !== undefined) this.#explained.set(reason, (this.#explained.get(reason) ?? 0) + 1)
    else counts[isRefusal(ours) ? 'refused' : 'wrong']++
    if (!this.#context.isVerbose && (reason !== undefined || counts.refused + counts.wrong > maxPrintedFailures)) return
    const lines = [
      `${reason ?? 'UNEXPLAINED'} (--seed ${seed} --queries ${queriesPerRound})`,
      ...query.table.statements.filter((sql) => /^(CREATE|ALTER)/.test(sql)),
      settings,
      query.sql,
      `StrataKV: ${describeOutcome(ours, reason === undefined ? withoutPushdown : unistore)}`,
      `unistore: ${describeOutcome(unistore, ours)}`,
      `without pushdown: ${describeOutcome(withoutPushdown, ours)}`,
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

function randomSettings(random: Random): string {
  return `SET ${[
    `time_zone = '${pick(random, timeZones)}'`,
    `tidb_partition_prune_mode = '${pick(random, ['static', 'dynamic'])}'`,
    `tidb_opt_distinct_agg_push_down = ${chance(random, 25) ? 'ON' : 'OFF'}`,
  ].join(', ')}`
}
