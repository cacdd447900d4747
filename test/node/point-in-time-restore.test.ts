// @module-tag long
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { keyspaceKey } from '@stratakv/api-v2'
import { type Change, KeyspaceNotFoundError, type TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { composeTimestamp, physicalMs, randomBelow, seededRandom, type Timestamp } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { encodeKey } from '@stratakv/mvcc'
import { expect, it, onTestFinished } from 'vitest'
import { type PdRegion, StrataCluster } from '../../conformance/src/strata-cluster.ts'
import { bundleCli } from '../../packages/stratakv/test/support/command-bundle.ts'
import { anyPorts, NodeProcess } from '../../packages/stratakv/test/support/node-process.ts'

const accountCount = 50
const openingBalance = 100
const [restoreCount, inPlaceCount] = [20, 5]
/** The last one is created while the backup is being followed. */
const keyspaces = ['DEFAULT', 'shop', 'later']
const apiV2 = '[storage]\napi-version = 2\n'
const decoder = new TextDecoder()
const account = (index: number) => `account/${String(index).padStart(3, '0')}`

type Content = Record<string, string>

async function collect(pairs: AsyncIterable<{ key: Uint8Array; value: Uint8Array }>): Promise<Content> {
  const content: Content = {}
  for await (const { key, value } of pairs) content[decoder.decode(key)] = decoder.decode(value)
  return content
}

/** The current keys of each keyspace. One that does not exist counts as empty. */
async function contentOf(pd: string): Promise<{ txn: Content; raw: Content }[]> {
  const contents = []
  for (const keyspace of keyspaces) {
    await using client = await connect({ pd: [pd], keyspace }).catch((error: unknown) =>
      error instanceof KeyspaceNotFoundError ? undefined : Promise.reject(error),
    )
    const [txn, raw] = client
      ? [await collect((await client.snapshot()).scan({})), await collect(client.raw.scan({}))]
      : [{}, {}]
    contents.push({ txn, raw })
  }
  return contents
}

it('restores to random timestamps equal the source, despite splits, merges and kills', {
  timeout: 900_000,
}, async () => {
  const seed = Number.parseInt(process.env.STRATA_SEED || '1', 10)
  console.log(`seed ${seed}`)
  const random = seededRandom(seed)
  const command = await bundleCli()
  const run = async (...args: string[]) => (await promisify(execFile)(process.execPath, [command, ...args])).stdout
  const cluster = await StrataCluster.start({ storeCount: 3, config: `${apiV2}[gc]\nlife-time = "1h"\n` })
  onTestFinished(() => cluster.remove())
  const pd = cluster.pdAddress
  const [log, incremental] = [join(cluster.directory, 'log'), join(cluster.directory, 'incremental')]
  await using client = await connect({ pd: [pd] })
  const beforeWrites = (await client.timestamp()) - composeTimestamp(10_000, 0)

  let [transferCount, rawWriteCount] = [0, 0]
  let isRunning = true
  onTestFinished(() => {
    isRunning = false
  })
  /** An account that becomes empty is deleted. */
  const transfer = (keyspace: TikvClient) =>
    keyspace.txn(async (txn) => {
      const first = randomBelow(random, accountCount)
      const keys = [first, (first + 1 + randomBelow(random, accountCount - 1)) % accountCount].map(account)
      const [from, to] = (await txn.batchGet(keys)).map((value) => Number(decoder.decode(value))) as [number, number]
      const amount = Math.min(from, randomBelow(random, openingBalance))
      if (amount === from) txn.delete(keys[0]!)
      else txn.put(keys[0]!, `${from - amount}`)
      txn.put(keys[1]!, `${to + amount}`)
    })
  const acknowledgedValues = new Set<string>()
  const writeRaw = async (keyspace: TikvClient) => {
    const [key, value] = [account(randomBelow(random, accountCount)), `${++rawWriteCount}`]
    if (randomBelow(random, 4) === 0) return keyspace.raw.delete(key)
    await keyspace.raw.put(key, value)
    acknowledgedValues.add(value)
  }
  const [clients, writers] = [[] as TikvClient[], [] as Promise<void>[]]
  const startWriters = async (name: string) => {
    if (name !== 'DEFAULT') await run('keyspace', 'create', name, `team=${name}`, '--pd', pd)
    const keyspace = await connect({ pd: [pd], keyspace: name })
    onTestFinished(() => keyspace.close())
    clients.push(keyspace)
    await keyspace.txn((txn) => {
      for (let index = 0; index < accountCount; index++) txn.put(account(index), `${openingBalance}`)
    })
    // A write may fail, or end with an unknown outcome, when a store is killed.
    const repeat = async (write: () => Promise<unknown>) => {
      while (isRunning) await write().catch(() => {})
    }
    writers.push(
      repeat(() => transfer(keyspace).then(() => transferCount++)),
      repeat(() => writeRaw(keyspace)),
    )
  }
  for (const name of keyspaces.slice(0, -1)) await startWriters(name)
  const awaitTransfers = async () => {
    const target = transferCount + 100
    await expect.poll(() => transferCount).toBeGreaterThan(target)
  }

  let follower: ChildProcess
  let followerErrors = ''
  const startFollower = () => {
    const args = [command, 'backup', log, '--follow', '--flush-interval', '1s', '--pd', pd]
    follower = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe'] })
    follower.stderr!.on('data', (chunk) => {
      followerErrors += chunk
    })
  }
  const stopFollower = async (signal: NodeJS.Signals) => {
    expect(follower.exitCode, followerErrors).toBeNull()
    follower.kill(signal)
    return (await once(follower, 'close'))[0]
  }
  const awaitFollower = async () => {
    const ts = await client.timestamp()
    const checkpoint = () =>
      // Until `backup.json` exists, the log belongs to the full backup.
      readFile(join(log, 'backup.json'))
        .then(() => readFile(join(log, 'log.json'), 'utf8'))
        .then(
          (text) => BigInt(JSON.parse(text).ts),
          () => 0n,
        )
    await expect.poll(async () => follower.exitCode !== null || (await checkpoint()) >= ts).toBe(true)
    expect(follower.exitCode, followerErrors).toBeNull()
  }
  startFollower()
  onTestFinished(() => void follower.kill('SIGKILL'))
  await awaitFollower()

  const regions = async () =>
    ((await (await fetch(`http://${pd}/pd/api/v1/regions`)).json()) as { regions: PdRegion[] }).regions
  /** Keeps requesting an operator until `isDone`, because PD rejects it while a region is unhealthy or has another. */
  const operate = (request: (all: PdRegion[]) => object, isDone: (all: PdRegion[]) => boolean) =>
    expect
      .poll(
        async () => {
          const all = (await regions()).sort((left, right) => (left.start_key < right.start_key ? -1 : 1))
          if (isDone(all)) return true
          await (
            await fetch(`http://${pd}/pd/api/v1/operators`, { method: 'POST', body: JSON.stringify(request(all)) })
          ).text()
          return false
        },
        { interval: 200 },
      )
      .toBe(true)
  const split = async (mode: 'raw' | 'txn') => {
    const userKey = Buffer.from(`${account(randomBelow(random, accountCount - 1))}/${transferCount}`)
    const key = toHex(encodeKey(keyspaceKey(mode, randomBelow(random, clients.length), userKey)))
    await operate(
      (all) => ({
        name: 'split-region',
        region_id: all.findLast((each) => each.start_key <= key)?.id,
        policy: 'usekey',
        keys: [key],
      }),
      (all) => all.some((each) => each.start_key === key),
    )
    return key
  }
  /** Merges the regions on both sides of a split key. */
  const merge = (key: string) =>
    operate(
      (all) => ({
        name: 'merge-region',
        source_region_id: all.find((each) => each.start_key === key)?.id,
        target_region_id: all.find((each) => each.end_key === key)?.id,
      }),
      (all) => !all.some((each) => each.start_key === key),
    )
  for (let round = 0; round < 3; round++) {
    const splitKeys = [await split('raw'), await split('txn')]
    if (round === 0) await startWriters(keyspaces.at(-1)!)
    await awaitTransfers()
    // The follower sees some of the faults live, and must catch up on the others.
    if (round === 1) await stopFollower('SIGKILL')
    await merge(splitKeys[round % 2]!)
    const store = cluster.stores[round]!
    await store.stop('SIGKILL')
    await awaitTransfers()
    await cluster.restart(store)
    if (round !== 1) await stopFollower('SIGKILL')
    await awaitTransfers()
    startFollower()
    await awaitFollower()
  }
  expect(await stopFollower('SIGTERM')).toBe(0)
  await split('txn')
  await awaitTransfers()
  await run('backup', incremental, '--since', log, '--pd', pd)
  isRunning = false
  await Promise.all(writers)

  const verified = JSON.parse(await run('backup', 'verify', incremental, '--json'))
  const [earliest, latest] = [BigInt(verified.earliestTs), BigInt(verified.ts)]
  expect(JSON.parse(await run('backup', 'status', log, '--json')).earliestTs).toBe(verified.earliestTs)
  // Raw keys cannot be read in the past, so their states are computed from all the versions that the stores have.
  const [end, versions] = [await client.timestamp(), clients.map((): Change[] => [])]
  for (const [index, keyspace] of clients.entries()) {
    for await (const { changes, checkpoint } of keyspace.changes({ from: beforeWrites }).batches()) {
      versions[index]!.push(...changes)
      if (checkpoint >= end) break
    }
  }
  const rawVersions = versions.map((changes) => changes.filter(({ kind }) => kind === 'raw'))
  for (const { value } of rawVersions.flat()) acknowledgedValues.delete(decoder.decode(value))
  expect([...acknowledgedValues]).toEqual([])
  const sourceAt = (at: Timestamp) =>
    Promise.all(
      clients.map(async (keyspace, index) => {
        const raw: Content = {}
        for (const { key, value } of rawVersions[index]!.filter(({ timestamp }) => timestamp <= at)) {
          if (value === undefined) delete raw[decoder.decode(key)]
          else raw[decoder.decode(key)] = decoder.decode(value)
        }
        return { txn: await collect((await keyspace.snapshot({ at })).scan({})), raw }
      }),
    )
  expect(await sourceAt(end)).toEqual(await contentOf(pd))

  const commits = versions
    .flat()
    .flatMap(({ timestamp }) => (timestamp > earliest && timestamp <= latest ? [timestamp] : []))
  const targetConfig = join(cluster.directory, 'target.toml')
  await writeFile(targetConfig, apiV2)
  const startTarget = () => NodeProcess.start({ command, flags: [...anyPorts, '--memory', '--config', targetConfig] })
  const states = new Set<string>()
  for (let index = 0; index < restoreCount; index++) {
    // A third each: a time, the timestamp of a commit, and the timestamp just before a commit.
    const timeMs = physicalMs(earliest) + 1 + randomBelow(random, physicalMs(latest) - physicalMs(earliest))
    const commitTs = commits[randomBelow(random, commits.length)]!
    const ts = [composeTimestamp(timeMs, 0), commitTs, commitTs - 1n][index % 3]!
    const to = index % 3 === 0 ? new Date(timeMs).toISOString() : `${ts}`
    await using target = index < inPlaceCount ? undefined : await startTarget()
    await run('restore', incremental, '--to', to, '--pd', ...(target ? [target.pd] : [pd, '--replace', '--yes']))
    const restored = await contentOf(target?.pd ?? pd)
    expect(restored, `at ${ts}`).toEqual(await sourceAt(ts))
    for (const { txn } of restored)
      expect([0, accountCount * openingBalance]).toContain(
        Object.values(txn).reduce((sum, each) => sum + Number(each), 0),
      )
    states.add(JSON.stringify(restored))
  }
  expect(states.size).toBeGreaterThan(restoreCount / 2)
  console.log(
    `${transferCount} transfers, ${rawWriteCount} raw writes, ${verified.changeCount} changes, ${states.size} distinct states restored`,
  )

  await using target = await startTarget()
  const expectReported = async (reason: RegExp) => {
    const failure = { code: 1, stderr: expect.stringMatching(reason) }
    await expect(run('restore', incremental, '--pd', target.pd)).rejects.toMatchObject(failure)
    expect(await contentOf(target.pd)).toEqual(keyspaces.map(() => ({ txn: {}, raw: {} })))
  }
  const path = join(incremental, 'log-000001', 'data-000001.skb')
  const bytes = await readFile(path)
  await writeFile(path, bytes.with(50, bytes[50]! ^ 1))
  await expectReported(/incremental\/log-000001\/data-000001\.skb is corrupted/)
  await writeFile(path, bytes)
  await rm(join(log, 'log-000001', 'data-000002.skb'))
  await expectReported(/log\/log-000001\/data-000002\.skb is corrupted: file is missing/)
})
