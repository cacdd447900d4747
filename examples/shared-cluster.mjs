// API V2: a raw cache, a transactional shop and TiDB share one cluster. The cache's changes are streamed, and all three
// are backed up incrementally and restored. TiDB takes part if TIDB_SERVER is the path of a tidb-server.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { backUpCluster, restoreCluster } from '@stratakv/admin'
import { coprocessor } from '@stratakv/coprocessor'
import { defaultModules, StorageNode } from '@stratakv/server'
import { createConnection } from 'mysql2/promise'

const text = (bytes) => (bytes === undefined ? 'nothing' : new TextDecoder().decode(bytes))

const source = await startCluster('source')
await createKeyspace(source, 'cache')
await createKeyspace(source, 'shop')
const cache = await source.node.keyspace('cache')
const shop = await source.node.keyspace('shop')
const tidb = await startTidb(source)

// The applications use the same key, and do not see each other's.
await cache.raw.put('user/1', 'cached', { ttlSeconds: 600 })
await shop.txn((txn) => txn.put('user/1', '1 order'))
await tidb?.sql.query('CREATE TABLE users (id INT PRIMARY KEY, name TEXT)')
await tidb?.sql.query("INSERT INTO users VALUES (1, 'Ada')")
await printData('At first', source, tidb)
await backUpCluster(source.node, 'full')

// Raw values have versions, so their changes can be streamed. The first batch shows that the subscription is ready.
console.log('Raw changes')
const batches = cache.changes({ kind: 'raw' }).batches()[Symbol.asyncIterator]()
await batches.next()
await cache.raw.put('user/2', 'also cached')
await cache.raw.delete('user/1')
for (let count = 0; count < 2;) {
  const { changes } = (await batches.next()).value
  for (const { key, value } of changes) console.log(`  ${text(key)}: ${value === undefined ? 'deleted' : text(value)}`)
  count += changes.length
}
await batches.return()

// An incremental backup has only the changes since its parent, of all applications.
await shop.txn((txn) => txn.put('user/1', '2 orders'))
await tidb?.sql.query("UPDATE users SET name = 'Ada Lovelace'")
await backUpCluster(source.node, 'incremental', { since: 'full' })
await tidb?.stop()
await source.node.close()

const target = await startCluster('target')
await restoreCluster(target.node, 'incremental')
const restoredTidb = await startTidb(target)
await printData('Restored into a new cluster', target, restoredTidb)
await restoredTidb?.stop()
await target.node.close()

async function printData(title, { node }, tidb) {
  const [cache, shop] = [await node.keyspace('cache'), await node.keyspace('shop')]
  console.log(title)
  for await (const { key, value } of cache.raw.scan({ prefix: 'user/' }))
    console.log(`  cache ${text(key)}: ${text(value)}`)
  for await (const { key, value } of (await shop.snapshot()).scan({ prefix: 'user/' }))
    console.log(`  shop  ${text(key)}: ${text(value)}`)
  const [rows = []] = (await tidb?.sql.query('SELECT id, name FROM users')) ?? []
  for (const { id, name } of rows) console.log(`  TiDB  user ${id}: ${name}`)
}

/** One node is the smallest cluster. TiDB needs the coprocessor. */
async function startCluster(dataDir) {
  const node = await StorageNode.open({
    dataDir,
    config: {
      'storage.api-version': 2,
      'storage.enable-ttl': true,
      'server.addr': '127.0.0.1:0',
      'embedded-pd.addr': '127.0.0.1:0',
    },
    modules: [...defaultModules(), coprocessor()],
  })
  return { node, ...(await node.serve()) }
}

/** Does what `stratakv keyspace create` does. */
async function createKeyspace({ pd }, name) {
  const response = await fetch(`http://${pd}/pd/api/v2/keyspaces`, { method: 'POST', body: JSON.stringify({ name }) })
  if (!response.ok) throw new Error(await response.text())
}

/** TiDB needs no keyspace: its keys lie outside all of them. */
async function startTidb({ pd }) {
  if (!process.env.TIDB_SERVER) return undefined
  const socketPath = resolve('tidb.sock')
  await writeFile('tidb.toml', 'enable-telemetry = false\ntmp-storage-path = "tidb-tmp"\n')
  const flags = {
    store: 'tikv',
    path: pd,
    config: 'tidb.toml',
    host: '127.0.0.1',
    P: 0,
    socket: socketPath,
    'report-status': false,
    L: 'fatal',
  }
  const args = Object.entries(flags).map(([name, value]) => `-${name}=${value}`)
  const server = spawn(process.env.TIDB_SERVER, args, { stdio: ['ignore', 'ignore', 'inherit'] })
  const exited = once(server, 'exit')
  process.once('exit', () => server.kill('SIGKILL'))

  while (server.exitCode === null && server.signalCode === null) {
    const sql = await createConnection({ socketPath, user: 'root', database: 'test' }).catch(() => setTimeout(100))
    if (sql !== undefined) return { sql, stop: () => sql.end().then(() => server.kill() && exited) }
  }
  throw new Error(`TiDB has exited with ${await exited}`)
}
