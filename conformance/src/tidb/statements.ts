import assert from 'node:assert/strict'
import { featureChecks } from './feature-checks.ts'
import { functionScripts, planScript } from './function-scripts.ts'
import { makeRepeatable, withOracles } from './oracles.ts'
import { compareOutcomes, type ExpectedOutcomes, expectedOutcomes, runScripts } from './script.ts'
import { check, type TidbSuite, type TidbSuiteContext } from './suite.ts'
import { tableScripts } from './table-scripts.ts'
import { TidbCluster } from './tidb-cluster.ts'
import type { TidbServer } from './tidb-server.ts'
import { typeScripts } from './type-scripts.ts'

export const scripts = [...typeScripts, ...tableScripts, ...functionScripts, planScript]

export const statementsSuite: TidbSuite = {
  name: 'statements',
  summary: 'SQL of our own and its plans, compared with unistore, on API V1 and V2, on one node and on three',
  isDefault: true,
  async run(context) {
    const { binary } = context
    const expected = await withOracles(binary, (oracles) => expectedOutcomes(oracles, scripts))
    for (const nodeCount of [1, 3] as const) {
      for (const apiVersion of [1, 2] as const) {
        const cluster = await TidbCluster.start({ binary, apiVersion, nodeCount })
        try {
          const name = `statements/v${apiVersion}-${nodeCount === 1 ? 'one-node' : 'three-nodes'}`
          await runChecks(context, name, cluster.tidb, expected)
        } finally {
          await cluster.remove()
        }
      }
    }
  },
}

async function runChecks(context: TidbSuiteContext, name: string, server: TidbServer, expected: ExpectedOutcomes) {
  const { reporter, isVerbose } = context
  await makeRepeatable(server)
  await check(reporter, `${name}/scripts`, async () => {
    const actual = await runScripts(server, scripts, { concurrency: 6 })
    const { statementCount, unistoreErrors, failures } = compareOutcomes(actual, expected)
    if (isVerbose) for (const text of unistoreErrors) console.log(`     unistore is wrong: ${text}`)
    assert(
      failures.length === 0,
      `${failures.length} of ${statementCount} statements differ\n     ${failures.join('\n     ')}`,
    )
    return `${statementCount} statements; for ${unistoreErrors.length}, only TiDB without pushdown agrees`
  })
  const admin = await server.connect()
  for (const [feature, run] of Object.entries(featureChecks)) {
    await check(reporter, `${name}/${feature}`, async () => {
      const database = feature.replaceAll('-', '_')
      await admin.execute(`CREATE DATABASE \`${database}\``)
      await run(await server.connect(database), () => server.connect(database))
    })
  }
}
