import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Client } from './client.ts'
import { makeRepeatable, type Oracles, synchronousStatistics, withOracles } from './oracles.ts'
import { describeOutcome, isRefusal, isSameOutcome } from './outcome.ts'
import { countSignatures, reachedSignatureCount } from './reached-signatures.ts'
import type { TidbSuite, TidbSuiteContext } from './suite.ts'
import { TidbCluster } from './tidb-cluster.ts'
import type { TidbServer } from './tidb-server.ts'

const database = 'copr_test'
const concurrency = 4

type Servers = Oracles & { readonly ours: TidbServer }

export const coprTestSuite: TidbSuite = {
  name: 'copr-test',
  summary: 'the queries of a checkout of tikv/copr-test, which COPR_TEST names (--queries takes an even sample)',
  isDefault: false,
  async run(context) {
    const { binary } = context
    if (!process.env.COPR_TEST) throw new Error('set COPR_TEST to the path of a checkout of tikv/copr-test')
    const root = join(process.env.COPR_TEST, 'push-down-test')
    const [setup, all] = [await readStatements(join(root, 'prepare')), await readStatements(join(root, 'sql'))]
    const count = Math.min(context.queries ?? all.length, all.length)
    const queries = Array.from({ length: count }, (_, index) => all[Math.floor((index * all.length) / count)]!)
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
        const servers = { ...oracles, ours: cluster.tidb }
        await Promise.all(Object.values(servers).map((server) => load(server, setup)))
        await compare(context, servers, queries)
      })
    } finally {
      await cluster.remove()
    }
  },
}

interface Statement {
  /** The file and the position in it. */
  readonly place: string
  readonly sql: string
}

/** A statement ends with a semicolon at the end of a line. */
async function readStatements(directory: string): Promise<Statement[]> {
  const names = (await readdir(directory, { recursive: true })).filter((name) => name.endsWith('.sql')).sort()
  const statements: Statement[] = []
  for (const name of names) {
    const text = (await readFile(join(directory, name), 'utf8')).replace(/^--.*$/gm, '')
    for (const [index, sql] of text.split(/;[ \t]*(?:\r?\n|$)/).entries())
      if (sql.trim() !== '') statements.push({ place: `${name} #${index + 1}`, sql: sql.trim() })
  }
  return statements
}

async function load(server: TidbServer, statements: readonly Statement[]): Promise<void> {
  const session = await server.connect()
  await session.execute(`CREATE DATABASE ${database}`, `USE ${database}`)
  for (const { sql } of statements) await session.execute(sql)
  session.close()
}

async function compare({ reporter, isVerbose }: TidbSuiteContext, servers: Servers, queries: readonly Statement[]) {
  const counts = { same: 0, errors: 0, asWithoutPushdown: 0, refused: 0, unexplained: 0 }
  const note = (text: string) => console.log(`     copr-test: ${text}`)
  let next = 0
  const work = async (): Promise<void> => {
    const clients = [servers.ours, servers.unistore, servers.withoutPushdown].map(
      (server) => new Client(server, database),
    )
    while (next < queries.length) {
      const { place, sql } = queries[next++]!
      if (next % 10_000 === 0) note(`${next} queries`)
      const run = (index: number) => clients[index]!.run('', sql)
      const [ours, unistore] = await Promise.all([run(0), run(1)])
      if (!isRefusal(ours) && isSameOutcome(ours, unistore)) {
        counts['error' in ours ? 'errors' : 'same']++
        continue
      }
      const withoutPushdown = await run(2)
      const isExplained = !isRefusal(ours) && isSameOutcome(ours, withoutPushdown)
      counts[isExplained ? 'asWithoutPushdown' : isRefusal(ours) ? 'refused' : 'unexplained']++
      if (isExplained && !isVerbose) continue
      const lines = [
        `${isExplained ? 'as without pushdown' : 'UNEXPLAINED'} (${place})`,
        sql,
        `StrataKV: ${describeOutcome(ours, unistore)}`,
        `unistore: ${describeOutcome(unistore, ours)}`,
        `without pushdown: ${describeOutcome(withoutPushdown, ours)}`,
      ]
      note(lines.join('\n       '))
    }
    for (const client of clients) client.close()
  }
  await Promise.all(Array.from({ length: concurrency }, work))
  note(`${queries.length} queries: ${counts.same} with the rows of unistore, ${counts.errors} with its error`)
  note(`${counts.asWithoutPushdown} as without pushdown: only unistore differs`)
  note(`${reachedSignatureCount()} signatures have reached the store in this run`)
  reporter[counts.unexplained === 0 ? 'pass' : 'fail'](
    'copr-test/results',
    `${counts.unexplained} unexplained differences`,
  )
  reporter[counts.refused === 0 ? 'pass' : 'fail']('copr-test/refusals', `${counts.refused} refused`)
}
