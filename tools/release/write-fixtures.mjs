// node tools/release/write-fixtures.mjs: writes test/released/testdata/VERSION.tar.gz with the built packages. Run it once for each minor
// version, after versioning. test/released/stored-data.test.ts checks that all later versions read what it has written.

import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { backUpCluster } from '@stratakv/admin'
import { open } from '@stratakv/kv'
import { Queue } from '@stratakv/kv/queue'
import { structuredCodec } from '@stratakv/kv/structured'
import { productVersion, StorageNode } from '@stratakv/server'
import { root } from './workspace.mjs'

const centuryMs = 100 * 365 * 86_400_000
const longValue = 'long '.repeat(200)

async function writeDatabase(engine) {
  const db = await open(`database-${engine}`, { config: { 'storage.engine': engine, 'gc.life-time': '1h' } })
  await db.set(['users', 1], { name: 'Ada' })
  await db.set(['users', 2], 'deleted')
  await db.delete(['users', 2])
  await db.set(['users', 'long'], longValue)
  await db.set(['sessions', 'live'], true, { ttlMs: centuryMs })
  await db.set(['sessions', 'expired'], true, { ttlMs: 1 })
  await db.subspace(['structured'], { codec: structuredCodec }).set([1n], new Map([[new Date(0), Uint8Array.of(1)]]))
  await new Queue(db.subspace(['mail'])).enqueue({ to: 'ada' })
  await db.close()
}

/** Ends the process without closing the node, so that the last writes are only in the Raft log. */
async function writeNodeAndCrash(apiVersion) {
  const config = {
    'storage.api-version': apiVersion,
    'storage.engine': 'rocksdb',
    'raft-engine.enable-log-recycle': false,
  }
  const node = await StorageNode.open({ dataDir: `node-v${apiVersion}`, config })
  if (apiVersion === 2) await node.store.pdHttp.callV2('POST', '/keyspaces/id', { name: 'shop', id: 7 })
  const client = apiVersion === 2 ? await node.keyspace('shop') : node
  await client.raw.put('raw', 'first', apiVersion === 2 ? { ttlSeconds: centuryMs / 1000 } : {})
  await client.txn((txn) => txn.put('txn', 'first'))
  if (apiVersion === 2) await backUpCluster(node, 'backup-full')
  await client.txn((txn) => txn.put('txn', longValue))
  if (apiVersion === 2) await backUpCluster(node, 'backup-incremental', { since: 'backup-full' })
  await client.raw.put('last', 'write')
  process.kill(process.pid, 'SIGKILL')
}

/** Leaves a dead letter, a delayed job with a chosen ID, and the lease of a job that was running. */
async function writeQueueAndCrash() {
  // A dead letter stores the stack, whose paths describe this machine.
  Error.stackTraceLimit = 0
  const db = await open('queue', { config: { 'storage.engine': 'sqlite' } })
  const queue = new Queue(db.subspace(['jobs']))
  await queue.enqueue('later', { id: 'chosen', delayMs: centuryMs })
  await queue.enqueue('fails')
  queue.listen(
    async ({ payload }) => {
      if (payload === 'runs') process.kill(process.pid, 'SIGKILL')
      throw new TypeError('cannot send', { cause: new Error('no route') })
    },
    { maxAttempts: 1, onError() {} },
  )
  while ((await queue.deadLetters().next()).done) await setTimeout(10)
  await queue.enqueue('runs')
  await setTimeout(60_000)
  process.exit(1)
}

if (process.argv[2] === 'queue') await writeQueueAndCrash()
else if (process.argv[2] !== undefined) await writeNodeAndCrash(Number(process.argv[2]))
const archive = join(root, 'test', 'released', 'testdata', `${productVersion}.tar.gz`)
if (existsSync(archive)) throw new Error(`${archive} exists, and the data of a version must never change`)
const directory = mkdtempSync(join(tmpdir(), 'stratakv-fixtures-'))
try {
  process.chdir(directory)
  for (const engine of ['rocksdb', 'sqlite']) await writeDatabase(engine)
  for (const apiVersionOrQueue of ['1', '2', 'queue']) {
    const { signal } = spawnSync(process.execPath, [import.meta.filename, apiVersionOrQueue], { stdio: 'inherit' })
    if (signal !== 'SIGKILL') throw new Error(`the process for '${apiVersionOrQueue}' did not reach its crash`)
  }
  // RocksDB's info logs describe this machine.
  execFileSync('tar', [
    '-czf',
    archive,
    '--exclude=LOG',
    '--exclude=LOG.old.*',
    '--exclude=SOCKET',
    '--numeric-owner',
    '.',
  ])
} finally {
  rmSync(directory, { recursive: true })
}
