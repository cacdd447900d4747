import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { systemClock } from '@stratakv/core'
import { readDenials } from '../access-suites.ts'
import { serverConfig } from '../api-mode.ts'
import { Credentials } from '../credentials.ts'
import { poll } from '../poll.ts'
import { StrataNode } from '../strata-node.ts'
import { check, type TidbSuite } from './suite.ts'
import { makeGcDue, maxGcRoundMs, TidbGcLog } from './tidb-gc.ts'
import { TidbServer } from './tidb-server.ts'

/** What TiDB needs beyond reading and writing rows: DDL, splits, placement rules, labels and its system tables. */
const statements = [
  'CREATE TABLE t (id INT PRIMARY KEY, v INT) PARTITION BY HASH(id) PARTITIONS 2',
  'INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)',
  'SPLIT TABLE t BETWEEN (0) AND (100000) REGIONS 4',
  'ALTER TABLE t ADD INDEX (v)',
  'BEGIN PESSIMISTIC',
  'UPDATE t SET v = v + 1',
  'COMMIT',
  'SELECT SUM(v) FROM t WHERE v > 1',
  'SELECT * FROM t ORDER BY id DESC',
  'ANALYZE TABLE t',
  'ADMIN CHECK TABLE t',
  'ADMIN CHECKSUM TABLE t',
  'SHOW TABLE t REGIONS',
  'CREATE PLACEMENT POLICY p FOLLOWERS=2',
  'ALTER TABLE t PLACEMENT POLICY=p',
  "ALTER TABLE t ATTRIBUTES='merge_option=deny'",
  'SHOW CONFIG',
  ...['CLUSTER_INFO', 'TIKV_STORE_STATUS', 'TIKV_REGION_STATUS', 'DATA_LOCK_WAITS'].map(
    (table) => `SELECT * FROM information_schema.${table}`,
  ),
  'DROP TABLE t',
]

export const accessSuite: TidbSuite = {
  name: 'access',
  summary: 'TiDB with the role tidb, next to a tenant',
  isDefault: false,
  async run({ binary, reporter }) {
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-tls-'))
    const credentials = await Credentials.create(directory, ['app'])
    const node = await StrataNode.start({ config: `${serverConfig({ version: 'v2' })}${credentials.config()}` })
    let tidb: TidbServer | undefined
    try {
      const pd = [node.pdAddress]
      await credentials.grant(pd, 'tidb', 'tidb')
      await credentials.grant(pd, 'app', 'write', 'app')
      await using app = await connect({ pd, keyspace: 'app', grpc: { security: credentials.of('app') } })
      await app.txn((txn) => txn.put('key', 'value'))
      const [ca, cert, key] = Object.values(credentials.of('tidb')).map((path) => JSON.stringify(path))
      const tidbConfig = `[security]\ncluster-ssl-ca = ${ca}\ncluster-ssl-cert = ${cert}\ncluster-ssl-key = ${key}\n`
      const { onLine, completed } = new TidbGcLog()
      tidb = await TidbServer.start({ binary, pdAddress: node.pdAddress, tidbConfig, onLine })
      const session = await tidb.connect()
      await check(reporter, 'access/statements', async () => {
        for (const statement of statements) await session.query(statement)
      })
      await check(reporter, 'access/gc', () =>
        poll(systemClock(), maxGcRoundMs, 'TiDB has not run GC', async () => {
          await makeGcDue(session)
          assert(completed.length > 0)
        }),
      )
      await check(reporter, 'access/no-denials', async () => assert.deepEqual(await readDenials(node), []))
    } finally {
      await tidb?.remove()
      await node.remove()
      await rm(directory, { recursive: true })
    }
  },
}
