import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { describeBackup, restoreCluster } from '@stratakv/admin'
import { keyModeRanges } from '@stratakv/api-v2'
import { createClient, type TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { backupSource } from '@stratakv/cluster-records'
import { noTelemetry, type Random, randomBelow, seededRandom, sleep, systemClock, type Timestamp } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { StorageNode } from '@stratakv/server'
import { createKeyspace } from '../api-mode.ts'
import { runCommand } from '../chaos/command.ts'
import { maxRecoveryMs } from '../chaos/epoch.ts'
import type { MachineCluster } from '../machine-cluster.ts'
import { poll } from '../poll.ts'
import { commandPath } from '../process-startup.ts'
import { credentials, startS3Proxy, startS3Server } from '../s3-server.ts'
import type { SqlSession } from './sql-session.ts'
import { makeGcDue, maxGcRoundMs, skipTime } from './tidb-gc.ts'
import type { TidbServer } from './tidb-server.ts'

const clock = systemClock()
const s3OutageMs = 120_000
const restoreCount = 10
const rowCount = 3000
/** A raw write can be dated this much before it was made. */
const rawPrefetchMs = 4000
/** More than the ten minutes of history that TiDB keeps. */
const skippedMs = 11 * 60_000
const tables = ['dropped', 'truncated', 'indexed']

export interface DeletionsDeps {
  readonly cluster: MachineCluster
  readonly pd: readonly string[]
  readonly tidb: TidbServer
  readonly seed: number
  readonly log: (line: string) => void
}

/** The pairs of a cluster at one time: a count and a hash for each kind of keys. */
interface Sample {
  readonly ts: Timestamp
  readonly digests: Readonly<Record<string, string>>
}

/**
 * Deletes data in every way that a shared cluster has, while S3 and the cluster have outages, under one followed backup.
 * Then compares restores of random times with what the cluster had at those times.
 */
export async function checkDeletions(deps: DeletionsDeps): Promise<string> {
  const { pd, log } = deps
  await using s3 = await startS3Server('backups')
  using proxy = await startS3Proxy(s3)
  Object.assign(process.env, {
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  })
  const location = (endpoint: string) => `s3://backups/live?endpoint=${endpoint}`
  const args = [commandPath(), 'backup', location(proxy.endpoint), '--follow', '--pd', pd.join()]
  const follower = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  const exited = once(follower, 'close')
  follower.stderr.on('data', (text) => log(`follower: ${`${text}`.trim()}`))
  const passes = (ts: Timestamp) =>
    poll(clock, maxRecoveryMs, 'the follower did not catch up', async () => {
      assert.equal(follower.exitCode, null, 'the follower has exited')
      assert((await describeBackup(location(s3.endpoint))).ts > ts)
    })
  const random = seededRandom(deps.seed).fork('deletions')
  let samples: Sample[]
  try {
    await passes(0n)
    samples = await deleteEverything(deps, random, proxy)
    await passes(samples.at(-1)!.ts)
  } finally {
    follower.kill('SIGKILL')
    await exited
  }
  const sampleCount = samples.length
  const chosen = [samples.shift()!, samples.pop()!]
  while (chosen.length < restoreCount) chosen.push(...samples.splice(randomBelow(random, samples.length), 1))
  for (const { ts, digests } of chosen) {
    await using target = await StorageNode.open({ config: { 'storage.engine': 'memory', 'storage.api-version': 2 } })
    await restoreCluster(target, location(s3.endpoint), { to: ts })
    await using v1 = target.store.createClient()
    await using v2 = target.store.createClient({ keyspace: '*' })
    assert.deepEqual(await digest(v1, v2), digests, `the restore to ${ts} differs`)
  }
  return `${restoreCount} restores of ${sampleCount} sampled times equal the source`
}

async function deleteEverything(
  { cluster, pd, tidb, log }: DeletionsDeps,
  random: Random,
  proxy: { isDown: boolean },
): Promise<Sample[]> {
  for (const name of ['cache', 'removed']) await createKeyspace(cluster.pdAddress, name)
  await using cache = await connect({ pd, keyspace: 'cache' })
  await using removed = await connect({ pd, keyspace: 'removed' })
  await using readers = openReaders(pd, random)
  const withSession = async <T>(run: (session: SqlSession) => Promise<T>) => {
    const session = await tidb.connect('test')
    return run(session).finally(() => session.close())
  }
  const rows = Array.from({ length: rowCount }, (_, id) => `(${id}, ${randomBelow(random, 1e6)})`).join()
  for (const table of tables)
    await withSession((session) =>
      session.execute(
        `CREATE TABLE ${table} (id INT PRIMARY KEY, value INT, KEY by_value (value))`,
        `INSERT INTO ${table} VALUES ${rows}`,
      ),
    )
  const keys = (prefix: string) =>
    Array.from({ length: 1000 }, (_, index) => ({ key: `${prefix}/${index}`, value: `${random.uint32()}` }))
  await removed.import(keys('txn'))
  await removed.raw.batchPut(keys('raw'))

  const samples: Sample[] = []
  const step = async () => {
    await cache.raw.batchPut(keys(`${randomBelow(random, 4)}`))
    await cache.raw.deleteRange({ prefix: `${randomBelow(random, 4)}/${randomBelow(random, 2) || ''}` })
    await withSession((session) =>
      session.execute(`UPDATE indexed SET value = value + 1 WHERE id % 10 = ${randomBelow(random, 10)}`),
    )
    const ts = await cache.timestamp()
    samples.push({ ts, digests: await digest(readers.v1, readers.v2, ts) })
    await sleep(clock, rawPrefetchMs + randomBelow(random, 4000))
  }
  await step()
  log('all nodes are killed')
  await Promise.all(cluster.machines.map(({ process }) => process.stop('SIGKILL')))
  await Promise.all(cluster.machines.map((machine) => cluster.restart(machine)))
  await poll(clock, maxRecoveryMs, 'TiDB did not recover', () =>
    withSession((session) => session.execute('DELETE FROM dropped WHERE id = 0')),
  )
  await step()
  await withSession((session) =>
    session.execute('DROP TABLE dropped', 'TRUNCATE TABLE truncated', 'ALTER TABLE indexed DROP INDEX by_value'),
  )
  const ranges = await withSession((session) => session.query('SELECT start_key, end_key FROM mysql.gc_delete_range'))
  const countDroppedKeys = async () => {
    const snapshot = await readers.v1.snapshot()
    let count = 0
    for (const [start, end] of ranges.map((row) => row.map((hex) => Buffer.from(`${hex}`, 'hex'))))
      for await (const _ of snapshot.scan({ start: start!, end: end! }, { keyOnly: true })) count++
    return count
  }
  // Two tables with their indexes, and one more index, less one deleted row.
  assert.equal(await countDroppedKeys(), 5 * rowCount - 2)
  await step()

  log('S3 is down')
  proxy.isDown = true
  const outageEndsAt = clock.now() + s3OutageMs
  const deletion = await runCommand(log, 'keyspace', 'delete', 'removed', '--yes', '--pd', pd.join())
  assert(deletion.isOk, deletion.output)
  while (clock.now() < outageEndsAt) await step()
  proxy.isDown = false

  log("TiDB's GC may pass the DDL")
  await skipTime(cluster.pdAddress, await cache.timestamp(), skippedMs)
  // The jump ends TiDB's lease on its schema.
  await poll(clock, maxRecoveryMs, 'TiDB did not reload its schema', () =>
    withSession((session) => session.execute('DELETE FROM indexed WHERE id = 0')),
  )
  const isCollected = (session: SqlSession) =>
    makeGcDue(session).then(
      async () => Number(await session.value('SELECT COUNT(*) FROM mysql.gc_delete_range_done')) >= tables.length,
    )
  for (const deadline = clock.now() + 2 * maxGcRoundMs; !(await withSession(isCollected)); await step())
    assert(clock.now() < deadline, "TiDB's GC did not delete the ranges")
  await step()
  assert.equal(await countDroppedKeys(), 0, 'the dropped rows are still there')
  assert.match(samples.at(-1)!.digests.txn!, /^0 /, 'the deleted keyspace still has keys')
  return samples
}

/** Clients that, like a backup, can also read a keyspace that is not enabled. */
function openReaders(endpoints: readonly string[], random: Random) {
  const rpc = grpcRpc({ clock, random }, {})
  const placementDriver = new PdClient({ clock, random, rpc }, { endpoints })
  const deps = { clock, random, rpc, placementDriver, telemetry: noTelemetry() }
  const [v1, v2] = [createClient(deps), createClient(deps, { keyspace: '*', requestSource: backupSource })]
  return {
    v1,
    v2,
    async [Symbol.asyncDispose]() {
      await Promise.all([v1.close(), v2.close()])
      placementDriver.close()
      await rpc.close()
    },
  }
}

async function digest(v1: TikvClient, v2: TikvClient, at?: Timestamp): Promise<Sample['digests']> {
  const options = at === undefined ? {} : { at }
  const [tidb, keyspaces] = [await v1.snapshot(options), await v2.snapshot(options)]
  const scans = {
    meta: () => tidb.scan({ prefix: 'm' }),
    tables: () => tidb.scan({ prefix: 't' }),
    raw: () => v2.raw.scan({ prefix: keyModeRanges('raw')[0]!.start }),
    txn: () => keyspaces.scan({ prefix: keyModeRanges('txn')[0]!.start }),
  }
  const digests: Record<string, string> = {}
  for (const [kind, scan] of Object.entries(scans)) {
    const hash = createHash('sha256')
    let count = 0
    for await (const { key, value } of scan())
      hash.update(`${count++} ${key.length} ${value.length}`).update(key).update(value)
    digests[kind] = `${count} ${hash.digest('hex')}`
  }
  return digests
}
