import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import {
  composeTimestamp,
  physicalMs,
  randomBelow,
  seededRandom,
  systemRandom,
  type Timestamp,
  toHex,
} from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import { expect, it, onTestFinished } from 'vitest'
import { type PdRegion, StrataCluster } from '../../conformance/src/strata-cluster.ts'
import { bundleCli } from '../../packages/stratakv/test/support/command-bundle.ts'
import { anyPorts, NodeProcess } from '../../packages/stratakv/test/support/node-process.ts'

const accountCount = 100
const openingBalance = 100
const restoreCount = 20
const decoder = new TextDecoder()
const account = (index: number) => `account/${String(index).padStart(3, '0')}`

async function balancesOf(client: TikvClient, at?: Timestamp): Promise<Record<string, number>> {
  const balances: Record<string, number> = {}
  for await (const { key, value } of (await client.snapshot(at === undefined ? {} : { at })).scan({}))
    balances[decoder.decode(key)] = Number(decoder.decode(value))
  return balances
}

it('restores to random timestamps equal the source, despite splits, merges and kills', { tags: 'long' }, async () => {
  const seed = systemRandom().uint32()
  console.log(`seed ${seed}`)
  const random = seededRandom(seed)
  const command = await bundleCli()
  const run = async (...args: string[]) => (await promisify(execFile)(process.execPath, [command, ...args])).stdout
  const cluster = await StrataCluster.start({ storeCount: 3 })
  onTestFinished(() => cluster.remove())
  const pd = cluster.pdAddress
  const [log, incremental] = [join(cluster.directory, 'log'), join(cluster.directory, 'incremental')]
  await using client = await connect({ pd: [pd] })
  await client.txn((txn) => {
    for (let index = 0; index < accountCount; index++) txn.put(account(index), `${openingBalance}`)
  })

  let transferCount = 0
  let isRunning = true
  onTestFinished(() => {
    isRunning = false
  })
  /** An account that becomes empty is deleted. */
  const transfer = () =>
    client.txn(async (txn) => {
      const first = randomBelow(random, accountCount)
      const keys = [first, (first + 1 + randomBelow(random, accountCount - 1)) % accountCount].map(account)
      const [from, to] = (await txn.batchGet(keys)).map((value) => Number(decoder.decode(value))) as [number, number]
      const amount = Math.min(from, randomBelow(random, openingBalance))
      if (amount === from) txn.delete(keys[0]!)
      else txn.put(keys[0]!, `${from - amount}`)
      txn.put(keys[1]!, `${to + amount}`)
    })
  const tellers = Array.from({ length: 4 }, async () => {
    // A transfer may fail, or end with an unknown outcome, when a store is killed.
    while (isRunning)
      await transfer().then(
        () => transferCount++,
        () => {},
      )
  })
  const awaitTransfers = async () => {
    const target = transferCount + 150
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
      readFile(join(log, 'log.json'), 'utf8').then(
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
  const split = () => {
    const key = toHex(encodeKey(Buffer.from(`${account(randomBelow(random, accountCount - 1))}/${transferCount}`)))
    return operate(
      (all) => ({
        name: 'split-region',
        region_id: all.findLast((each) => each.start_key <= key)?.id,
        policy: 'usekey',
        keys: [key],
      }),
      (all) => all.some((each) => each.start_key === key),
    )
  }
  const merge = async () => {
    const sourceId = (await regions()).find((each) => each.start_key === '')?.id
    if (sourceId === undefined) return merge()
    await operate(
      (all) => ({ name: 'merge-region', source_region_id: sourceId, target_region_id: all[1]?.id }),
      (all) => all[0]!.start_key === '' && all[0]!.id !== sourceId,
    )
  }
  for (let round = 0; round < 3; round++) {
    await split()
    await split()
    await awaitTransfers()
    // The follower sees some of the faults live, and must catch up on the others.
    if (round === 1) await stopFollower('SIGKILL')
    await merge()
    const store = await cluster.leader()
    await store.stop('SIGKILL')
    await awaitTransfers()
    await cluster.restart(store)
    if (round !== 1) await stopFollower('SIGKILL')
    await awaitTransfers()
    startFollower()
    await awaitFollower()
  }
  expect(await stopFollower('SIGTERM')).toBe(0)
  await split()
  await awaitTransfers()
  await run('backup', incremental, '--since', log, '--pd', pd)
  isRunning = false
  await Promise.all(tellers)

  const verified = JSON.parse(await run('backup', 'verify', incremental, '--json'))
  const [earliest, latest] = [BigInt(verified.earliestTs), BigInt(verified.ts)]
  expect(JSON.parse(await run('backup', 'status', log, '--json')).earliestTs).toBe(verified.earliestTs)
  const commits: Timestamp[] = []
  for await (const { changes, checkpoint } of client.changes({ from: earliest }).batches()) {
    for (const { timestamp } of changes) if (timestamp <= latest) commits.push(timestamp)
    if (checkpoint >= latest) break
  }
  const startTarget = () => NodeProcess.start({ command, flags: [...anyPorts, '--memory'] })
  const states = new Set<string>()
  for (let index = 0; index < restoreCount; index++) {
    // A third each: a time, the timestamp of a commit, and the timestamp just before a commit.
    const timeMs = physicalMs(earliest) + 1 + randomBelow(random, physicalMs(latest) - physicalMs(earliest))
    const commitTs = commits[randomBelow(random, commits.length)]!
    const ts = [composeTimestamp(timeMs, 0), commitTs, commitTs - 1n][index % 3]!
    await using target = await startTarget()
    await run(
      'restore',
      incremental,
      '--pd',
      target.pd,
      '--to',
      index % 3 === 0 ? new Date(timeMs).toISOString() : `${ts}`,
    )
    await using restored = await connect({ pd: [target.pd] })
    const balances = await balancesOf(restored)
    expect(balances, `at ${ts}`).toEqual(await balancesOf(client, ts))
    expect(Object.values(balances).reduce((sum, each) => sum + each)).toBe(accountCount * openingBalance)
    states.add(JSON.stringify(balances))
  }
  expect(states.size).toBeGreaterThan(restoreCount / 2)
  console.log(`${transferCount} transfers, ${verified.changeCount} changes, ${states.size} distinct states restored`)

  await using target = await startTarget()
  await using untouched = await connect({ pd: [target.pd] })
  const expectReported = async (reason: RegExp) => {
    const failure = { code: 1, stderr: expect.stringMatching(reason) }
    await expect(run('restore', incremental, '--pd', target.pd)).rejects.toMatchObject(failure)
    expect(await balancesOf(untouched)).toEqual({})
  }
  const path = join(incremental, 'log-000001', 'data-000001.skb')
  const bytes = await readFile(path)
  await writeFile(path, bytes.with(50, bytes[50]! ^ 1))
  await expectReported(/incremental\/log-000001\/data-000001\.skb is corrupted/)
  await writeFile(path, bytes)
  await rm(join(log, 'log-000001', 'data-000002.skb'))
  await expectReported(/log\/log-000001\/data-000002\.skb is corrupted: file is missing/)
})
