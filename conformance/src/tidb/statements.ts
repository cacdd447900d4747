import assert from 'node:assert/strict'
import { check, type TidbSuite } from './suite.ts'
import { TidbCluster } from './tidb-cluster.ts'

export const statementsSuite: TidbSuite = {
  name: 'statements',
  summary: 'SQL of our own, on API V1 and V2, on one node and on three',
  isDefault: true,
  async run({ binary, reporter }) {
    for (const apiVersion of [1, 2] as const) {
      for (const nodeCount of [1, 3] as const) {
        await check(reporter, `statements/v${apiVersion}-${nodeCount}/boot`, async () => {
          const cluster = await TidbCluster.start({ binary, apiVersion, nodeCount })
          try {
            const session = await cluster.tidb.connect()
            await session.execute('CREATE TABLE t (a INT)', 'INSERT INTO t VALUES (1), (2)')
            assert.equal(await session.value('SELECT SUM(a) FROM t'), '3')
          } finally {
            await cluster.remove()
          }
        })
      }
    }
  },
}
