import { TidbServer } from './tidb-server.ts'

/** The two TiDB servers that results are compared with. Both run on unistore. */
export interface Oracles {
  /** Pushes down all that TiDB can push down to TiKV. */
  readonly unistore: TidbServer
  /** Evaluates every function, aggregate and TopN itself. It decides when unistore and StrataKV differ. */
  readonly withoutPushdown: TidbServer
}

const aggregates = ['count', 'sum', 'avg', 'min', 'max', 'firstrow', 'bit_and', 'bit_or', 'bit_xor']

/** A `tidbConfig`. By default, each server loads statistics at another time, and so has other plans and other planner bugs. */
export const synchronousStatistics = '[performance]\nstats-lease = "0"\n'

/** Starts the oracles, and removes them when `use` has finished. */
export async function withOracles<T>(binary: string, use: (oracles: Oracles) => Promise<T>): Promise<T> {
  const unistore = await TidbServer.start({ binary, tidbConfig: synchronousStatistics })
  let withoutPushdown: TidbServer | undefined
  try {
    withoutPushdown = await TidbServer.start({ binary, tidbConfig: synchronousStatistics })
    await disablePushdown(withoutPushdown)
    for (const server of [unistore, withoutPushdown]) await makeRepeatable(server)
    return await use({ unistore, withoutPushdown })
  } finally {
    await unistore.remove()
    await withoutPushdown?.remove()
  }
}

/** Keeps plans from depending on background work, and gives every store the same transaction mode. */
export async function makeRepeatable(server: TidbServer): Promise<void> {
  const session = await server.connect()
  await session.execute('SET GLOBAL tidb_enable_auto_analyze = OFF', "SET GLOBAL tidb_txn_mode = 'pessimistic'")
  session.close()
}

async function disablePushdown(server: TidbServer): Promise<void> {
  const session = await server.connect()
  const functions = (await session.query('SHOW BUILTINS')).map(([name]) => name!)
  // SHOW BUILTINS omits casts and the conversions of GBK, and the blacklist reads `div` as integer division.
  const names = [...functions, ...aggregates, 'cast', 'to_binary', 'from_binary', 'istrue_with_null', '/']
  // With `tikv` alone, the planner can lose a condition (pingcap/tidb#58476).
  const rows = names.map((name) => `('${name}', 'tikv,tiflash,tidb')`)
  await session.execute(
    `INSERT INTO mysql.expr_pushdown_blacklist (name, store_type) VALUES ${rows.join(', ')}`,
    'ADMIN RELOAD expr_pushdown_blacklist',
    "INSERT INTO mysql.opt_rule_blacklist VALUES ('topn_push_down')",
    'ADMIN RELOAD opt_rule_blacklist',
  )
  session.close()
}
