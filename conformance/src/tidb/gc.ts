import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keyspaceKey } from '@stratakv/api-v2'
import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { physicalMs, sleep, systemClock, systemRandom, type Timestamp } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { tikvMethods } from '@stratakv/proto'
import { APIVersion, CommitRequest, Context, Mutation, PrewriteRequest } from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { createKeyspace } from '../api-mode.ts'
import { runCommand } from '../chaos/command.ts'
import { poll, withTimeout } from '../poll.ts'
import { maxStartMs } from '../process-startup.ts'
import type { StrataNode } from '../strata-node.ts'
import { check, type TidbSuite, type TidbSuiteContext } from './suite.ts'
import { TidbCluster } from './tidb-cluster.ts'
import { makeGcDue, maxGcRoundMs, readSafePoints, skipTime, TidbGcLog } from './tidb-gc.ts'

const clock = systemClock()
const readAgeMs = 5 * 60_000
const hourMs = 3_600_000
const builtInGc = '[gc]\nlife-time = "60s"\nrun-interval = "5s"\n'
/** Both built-in GC and the tracking of resolved timestamps would resolve an abandoned lock long before TiDB does. */
const onlyTidbGc = '[gc]\nenable = false\n[resolved-ts]\nenable = false\n'
const bytes = (text: string) => new TextEncoder().encode(text)
const textOf = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)

export const gcSuite: TidbSuite = {
  name: 'gc',
  summary: "TiDB's history survives built-in GC, and other keyspaces are collected under TiDB's GC (6 minutes)",
  isDefault: false,
  async run(context) {
    // The clusters mostly wait, so they run at the same time.
    await Promise.all([
      withCluster(context, 'history', builtInGc, keepsHistory),
      withCluster(context, 'abandoned-lock', onlyTidbGc, resolvesLocks),
      withCluster(context, 'watch', builtInGc, (world) => protectsVersions(world, 'watch')),
      withCluster(context, 'backup', builtInGc, (world) => protectsVersions(world, 'backup')),
    ])
  },
}

interface World {
  readonly cluster: TidbCluster
  readonly node: StrataNode
  readonly gcLog: TidbGcLog
  /** An empty directory. */
  readonly directory: string
}

function withCluster(
  { binary, reporter }: TidbSuiteContext,
  name: string,
  config: string,
  run: (world: World) => Promise<string>,
): Promise<void> {
  return check(reporter, `gc/${name}`, async () => {
    const gcLog = new TidbGcLog()
    const cluster = await TidbCluster.start({ binary, apiVersion: 2, nodeCount: 1, config, onLine: gcLog.onLine })
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-tidb-gc-'))
    try {
      return await run({ cluster, node: cluster.storage as StrataNode, gcLog, directory })
    } finally {
      await cluster.remove()
      await rm(directory, { recursive: true })
    }
  })
}

/** Leaves TiDB's schedule alone, so that its first round is still minutes away when the old version is read. */
async function keepsHistory({ cluster, node }: World): Promise<string> {
  const session = await cluster.tidb.connect()
  await session.execute(
    "SET GLOBAL tidb_gc_life_time = '24h'",
    'CREATE TABLE t (id INT PRIMARY KEY, v TEXT)',
    "INSERT INTO t VALUES (1, 'old'), (2, 'deleted')",
    'BEGIN',
  )
  const readTs = BigInt(await session.value('SELECT @@tidb_current_ts'))
  await session.execute('COMMIT', "UPDATE t SET v = 'new' WHERE id = 1", 'DELETE FROM t WHERE id = 2')
  await sleep(clock, readAgeMs)

  const { gc, services } = await readSafePoints(node.pdAddress)
  assert(gc <= readTs, `the GC safe point ${gc} has passed the read at ${readTs}`)
  const builtInLeadMs = physicalMs(services.get('stratakv-gc') ?? 0n) - physicalMs(readTs)
  assert(builtInLeadMs > 0, 'built-in GC has not run, so it could not have deleted anything')
  await session.execute(`SET @@tidb_snapshot = '${readTs}'`)
  assert.deepEqual(await session.query('SELECT v FROM t ORDER BY id'), [['old'], ['deleted']])
  await session.execute("SET @@tidb_snapshot = ''")
  assert.deepEqual(await session.query('SELECT v FROM t'), [['new']])
  return `read ${readAgeMs / 1000} s back, ${Math.round(builtInLeadMs / 1000)} s beyond gc.life-time`
}

async function resolvesLocks(world: World): Promise<string> {
  const { node } = world
  const keyspaceId = await createKeyspace(node.pdAddress, 'locked')
  await using client = await connect({ pd: [node.pdAddress], keyspace: 'locked' })
  // The primary's commit record is the only proof that the secondary is committed, and GC is going to delete it.
  await abandonSecondary(node, keyspaceId)
  await client.txn((txn) => txn.put('primary', 'overwritten'))
  assert((await client.versions('secondary')).lock !== undefined, 'the lock was resolved before GC')
  await runTidbGc(world, client, await client.timestamp())
  await waitForVersions(client, 'primary', ['overwritten'])
  assert.equal((await client.versions('secondary')).lock, undefined)
  await waitForVersions(client, 'secondary', ['committed'])
  return 'the lock was committed, and the old version of its primary was collected'
}

/** Resolves when a round of TiDB's GC has reached `safePoint`. */
async function runTidbGc({ cluster, node, gcLog }: World, client: TikvClient, safePoint: Timestamp): Promise<void> {
  await skipTime(node.pdAddress, await client.timestamp(), 2 * hourMs)
  const session = await cluster.tidb.connect()
  await poll(clock, maxGcRoundMs, `TiDB's GC did not reach ${safePoint}`, async () => {
    await makeGcDue(session)
    await sleep(clock, 2000)
    assert(
      gcLog.completed.some((each) => each >= safePoint),
      `its rounds ended at [${gcLog.completed}]`,
    )
  })
}

/** @param expected the values of all stored versions, newest first */
function waitForVersions(client: TikvClient, key: string, expected: readonly string[]): Promise<void> {
  return poll(clock, maxStartMs, `GC did not leave the expected versions of ${key}`, async () => {
    const { versions } = await client.versions(key)
    assert.deepEqual(
      versions.map((version) => ('value' in version ? textOf(version.value) : version.kind)),
      expected,
    )
  })
}

/** @param older the service with the lower safe point, at which TiDB's GC must stop */
async function protectsVersions(world: World, older: 'backup' | 'watch'): Promise<string> {
  const { node, directory } = world
  const pd = node.pdAddress
  await using client = await connect({ pd: [pd], keyspace: 'DEFAULT' })
  const put = (value: string) => client.txn((txn) => txn.put('key', value))
  await put('collected')
  await put('first')

  const backUp = async (name: string, ...flags: string[]) => {
    const selection = ['--keyspace', 'DEFAULT', '--txn', '--pd', pd]
    const { isOk, output } = await runCommand(() => {}, 'backup', join(directory, name), ...selection, ...flags)
    assert(isOk, `the ${name} backup failed: ${output}`)
  }
  let watchFrom = 0n
  const protect = {
    backup: () => backUp('full', '--retain', '24h'),
    async watch() {
      watchFrom = await client.timestamp()
      await watchUntil(client, watchFrom, watchFrom, { name: 'stopped', ttlSeconds: 86_400 })
    },
  }
  await protect[older]()
  await put('second')
  await protect[older === 'backup' ? 'watch' : 'backup']()
  await put('third')
  const prefix = older === 'backup' ? 'stratakv-backup-' : 'changes/'
  const held = [...(await readSafePoints(pd)).services].find(([id]) => id.startsWith(prefix))?.[1]
  assert(held !== undefined, `the ${older} has no service safe point`)

  await runTidbGc(world, client, held)
  assert.equal((await readSafePoints(pd)).gc, held)
  await waitForVersions(client, 'key', ['third', 'second', 'first'])
  const missed = await watchUntil(client, watchFrom, await client.timestamp())
  assert.deepEqual(missed, older === 'watch' ? ['second', 'third'] : ['third'])
  await backUp('incremental', '--since', join(directory, 'full'))
  return `GC stopped at the ${older}, and both the backup and the watch continued`
}

/** Returns the values that a watch delivers until its checkpoint reaches `until`. */
function watchUntil(
  client: TikvClient,
  from: Timestamp,
  until: Timestamp,
  retention?: { readonly name: string; readonly ttlSeconds: number },
): Promise<(string | undefined)[]> {
  const watch = async () => {
    const values: (string | undefined)[] = []
    for await (const { changes, checkpoint } of client.changes({ kind: 'txn', from, retention }).batches()) {
      values.push(...changes.map(({ value }) => textOf(value)))
      if (checkpoint >= until) break
    }
    return values
  }
  return withTimeout(clock, maxStartMs, 'the watch did not catch up', watch())
}

/** Acts as a client that crashes after it has committed the key `primary`, and leaves `secondary` locked. */
async function abandonSecondary(node: StrataNode, keyspaceId: number): Promise<void> {
  const deps = { clock, random: systemRandom() }
  const rpc = grpcRpc(deps)
  const pd = new PdClient({ ...deps, rpc }, { endpoints: [node.pdAddress] })
  const [start, primary, secondary] = ['', 'primary', 'secondary'].map((key) =>
    keyspaceKey('txn', keyspaceId, bytes(key)),
  )
  try {
    // PD splits the regions of a new keyspace, which changes their epochs.
    const { region, leader } = await poll(clock, maxStartMs, 'the keyspace got no region', async () => {
      const found = await pd.regionByKey(encodeBytes(primary!))
      assert(found?.leader && found.region.endKey.length > 0, 'it has no end')
      assert.equal(toHex(found.region.startKey), toHex(encodeBytes(start!)))
      return found
    })
    const context = Context.create({
      apiVersion: APIVersion.V2,
      regionId: region.id,
      regionEpoch: region.epoch,
      peer: { id: leader!.id, storeId: leader!.storeId, role: 0, isWitness: false },
    })
    const startVersion = await pd.timestamps(1)
    const mutations = [primary!, secondary!].map((key) => Mutation.create({ key, value: bytes('committed') }))
    const prewrite = PrewriteRequest.create({ context, mutations, primaryLock: primary!, startVersion, lockTtl: 3000 })
    const prewritten = await rpc.unary(node.storeAddress, tikvMethods.kvPrewrite, prewrite, {})
    assert.deepEqual([prewritten.regionError, prewritten.errors], [undefined, []])
    const commit = CommitRequest.create({
      context,
      keys: [primary!],
      startVersion,
      commitVersion: await pd.timestamps(1),
    })
    const committed = await rpc.unary(node.storeAddress, tikvMethods.kvCommit, commit, {})
    assert.deepEqual([committed.regionError, committed.error], [undefined, undefined])
  } finally {
    pd.close()
    await rpc.close()
  }
}
