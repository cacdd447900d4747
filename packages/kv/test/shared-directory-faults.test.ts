/**
 * KILLS=200 and JOBS=100000 give the full runs.
 * @module-tag long
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { randomBelow, seededRandom } from '@stratakv/core'
import { open } from '@stratakv/kv'
import { Queue } from '@stratakv/kv/queue'
import { StorageNode } from '@stratakv/server'
import { expect, it, onTestFinished } from 'vitest'
import { collect } from './open-database.ts'
import { Opener, type OpenerContext, ownerOf, temporaryDirectory } from './support/opener.ts'

const faultCount = Number(process.env.KILLS ?? 12)
const jobCount = Number(process.env.JOBS ?? 5000)
const accountCount = 8

/** Transfers, increments and watches until the process is killed. Each step is logged before the next begins. */
function work(
  { db, fs }: OpenerContext,
  { log, from, accountCount }: { log: string; from: string; accountCount: number },
) {
  const note = (entry: object) => fs.appendFileSync(log, `${JSON.stringify(entry)}\n`)
  const repeat = async (type: string, step: (id: string) => Promise<unknown>) => {
    while (!fs.existsSync(`${log}.stop`)) {
      const id = crypto.randomUUID()
      note({ type: `${type} started` })
      await step(id).then(
        (result) => note({ type, id, result }),
        (error) =>
          note({ type: error.name === 'UndeterminedCommitError' ? 'undetermined' : 'error', id, error: `${error}` }),
      )
    }
  }
  const transfer = (id: string) => {
    const [from, to] = [0, 0].map(() => Math.floor(Math.random() * accountCount)) as [number, number]
    return db.transaction(async (tx) => {
      const [total = 0, balance = 0] = await tx.getMany([
        ['sent', from],
        ['accounts', from],
      ])
      tx.set(['sent', from], total + 1)
      tx.set(['accounts', from], balance - 1)
      tx.set(['accounts', to], ((await tx.get(['accounts', to])) ?? 0) + 1)
      // Every eighth receipt is too large for a one-phase commit.
      tx.set(['receipts', id], { from, to, padding: id < '2' ? 'x'.repeat(2 ** 20) : '' })
    })
  }
  const watch = async () => {
    for await (const { changes, checkpoint } of db.watch([], { from: BigInt(from) }).batches()) {
      const seen = changes.map(({ key, value, timestamp }) => [
        `${timestamp}`,
        key.join(),
        value.padding === undefined ? value : 0,
      ])
      note({ type: 'changes', seen, checkpoint: `${checkpoint}` })
    }
  }
  watch().catch((error) => note({ type: 'error', error: `${error}` }))
  const increment = () => db.increment(['counter'])
  return Promise.all([repeat('transfer', transfer), repeat('increment', increment), repeat('increment', increment)])
}

// biome-ignore lint/suspicious/noExplicitAny: see `work`
function readLog(path: string): any[] {
  // A kill may have cut off the last line, which the next process then continues.
  const lines = readFileSync(path, { encoding: 'utf8', flag: 'a+' }).split('\n').slice(0, -1)
  return lines.map((line) => JSON.parse(line.slice(line.lastIndexOf('{"type":'))))
}

it(`loses and repeats nothing while the owner of a directory is killed or paused ${faultCount} times`, async () => {
  const [directory, logs] = [temporaryDirectory(), temporaryDirectory()]
  const random = seededRandom(1)
  const options = { config: { 'gc.life-time': '1h' } }
  const first = await open(directory, options)
  const start = `${(await first.snapshot()).timestamp}`
  await first.close()
  const paths = [0, 1, 2, 3].map((slot) => join(logs, `${slot}`))
  const launch = async (log: string) => {
    const from = readLog(log).findLast(({ checkpoint }) => checkpoint)?.checkpoint ?? start
    const opener = await Opener.start(directory, options)
    const done = opener.run(work, { log, from, accountCount })
    done.catch(() => {})
    return { opener, done }
  }
  const workers = await Promise.all(paths.map(launch))
  for (let fault = 0; fault < faultCount; fault++) {
    const slotOfOwner = () => workers.findIndex(({ opener }) => opener.child.pid === ownerOf(directory))
    let slot = -1
    await expect.poll(() => (slot = slotOfOwner()), { interval: 5 }).not.toBe(-1)
    // Most faults come once transfers commit again. The others may hit an owner that is recovering.
    const transferCount = () => paths.map((log) => readFileSync(log, 'latin1').split('"transfer",').length).join()
    if (fault % 5 !== 2) await expect.poll(transferCount, { interval: 200 }).not.toBe(transferCount())
    await sleep(randomBelow(random, 500))
    const { opener } = workers[slot]!
    if (fault % 4 === 3) {
      opener.child.kill('SIGSTOP')
      await sleep(randomBelow(random, fault % 20 === 3 ? 15_000 : 1500))
      expect(ownerOf(directory)).toBe(opener.child.pid)
      opener.child.kill('SIGCONT')
      continue
    }
    await opener.kill()
    workers[slot] = await launch(paths[slot]!)
  }
  for (const log of paths) readLog(`${log}.stop`)
  await Promise.all(workers.map(({ done }) => done))
  await using db = await open<number & { from: number; to: number }>(directory)
  await db.set(['end'], 0 as never)
  const seenBy = (log: string): [string, string, number][] => readLog(log).flatMap(({ seen = [] }) => seen)
  for (const log of paths) await expect.poll(() => seenBy(log).at(-1)?.[1], { interval: 1000 }).toBe('end')

  const entries = paths.flatMap(readLog)
  const ofType = (type: string) => entries.filter((entry) => entry.type === type)
  expect(ofType('error')).toEqual([])
  const receipts = await collect(db.list(['receipts']))
  const receiptIds = new Set(receipts.map(({ key }) => key[1]))
  expect(ofType('transfer').filter(({ id }) => !receiptIds.has(id))).toEqual([])
  for (let account = 0; account < accountCount; account++) {
    const count = (side: 'from' | 'to') => receipts.filter(({ value }) => value[side] === account).length
    const [sent = 0, balance = 0] = await db.getMany([
      ['sent', account],
      ['accounts', account],
    ])
    expect([sent, balance]).toEqual([count('from'), count('to') - count('from')])
  }
  const sums = ofType('increment').map(({ result }) => result)
  const counter = (await db.get(['counter']))!
  expect(new Set(sums).size).toBe(sums.length)
  expect(sums.filter((sum) => sum > counter)).toEqual([])
  expect(counter).toBeLessThanOrEqual(ofType('increment started').length)

  const [seen, ...others] = paths.map(seenBy)
  for (const other of others) expect(other).toEqual(seen)
  expect(seen!.filter(([timestamp], index) => BigInt(timestamp) < BigInt(seen![index - 1]?.[0] ?? 0))).toEqual([])
  const valuesOf = (name: string) => seen!.filter(([, key]) => key === name).map(([, , value]) => value)
  expect(seen!.flatMap(([, key]) => key.split('receipts,').slice(1)).sort()).toEqual([...receiptIds].sort())
  for (let account = 0; account < accountCount; account++)
    expect(valuesOf(`sent,${account}`).filter((value, index) => value !== index + 1)).toEqual([])
  // A commit has at most the two increments that a process has in flight.
  const counts = valuesOf('counter')
  expect(counts.filter((value, index) => ![1, 2].includes(value - (counts[index - 1] ?? 0)))).toEqual([])
  expect(counts.at(-1)).toBe(counter)
  expect(Math.min(receipts.length, sums.length)).toBeGreaterThan(faultCount / 2)
  console.log(
    `${receipts.length} transfers, ${sums.length} increments, ${seen!.length} changes, ${ofType('undetermined').length} undetermined`,
  )
})

it.each(['a directory', 'a cluster'])(`handles ${jobCount} jobs on %s while consumers are killed`, async (kind) => {
  const logs = temporaryDirectory()
  let location = temporaryDirectory()
  if (kind === 'a cluster') {
    const config = { 'server.addr': '127.0.0.1:0', 'embedded-pd.addr': '127.0.0.1:0' }
    const node = await StorageNode.open({ dataDir: location, config })
    onTestFinished(() => node.close())
    location = `tikv://${(await node.serve()).pd}`
  }
  const launch = async () => {
    const opener = await Opener.start(location)
    const listen = ({ db, Queue, fs }: OpenerContext, logs: string) => {
      const handle = ({ payload }: { payload: unknown }) => fs.appendFileSync(`${logs}/${process.pid}`, `${payload}\n`)
      new Queue(db.subspace(['jobs'])).listen(handle, { concurrency: 32, visibilityTimeoutMs: 5000, maxAttempts: 100 })
    }
    return { opener, ready: opener.run(listen, logs).catch(() => {}) }
  }
  const consumers = [await launch(), await launch(), await launch()]
  await Promise.all(consumers.map(({ ready }) => ready))
  await using db = await open(location)
  const queue = new Queue<number>(db.subspace(['jobs']))
  let [isDone, killCount] = [false, 0]
  const random = seededRandom(2)
  const readHandled = () =>
    readdirSync(logs).flatMap((name) => readFileSync(join(logs, name), 'utf8').split('\n').slice(0, -1))
  const killing = (async () => {
    for (; !isDone; await sleep(500 + randomBelow(random, 3000))) {
      const slot =
        killCount++ === 0
          ? consumers.findIndex(({ opener }) => kind === 'a cluster' || opener.child.pid === ownerOf(location))
          : randomBelow(random, 3)
      await consumers[slot]!.opener.kill()
      consumers[slot] = await launch()
    }
  })()
  try {
    for (let next = 0; next < jobCount; next += 50) {
      await db.transaction((tx) => Array.from({ length: 50 }, (_, index) => queue.enqueueIn(tx, next + index)))
      const abort = db.transaction((tx) => {
        queue.enqueueIn(tx, -1)
        throw new Error('abort')
      })
      await expect(abort).rejects.toThrow('abort')
    }
    await expect.poll(() => new Set(readHandled()).size, { interval: 2000, timeout: 1_500_000 }).toBe(jobCount)
    await expect.poll(() => db.count(['jobs', 'payloads'], { limit: 1 }), { interval: 2000 }).toBe(0)
  } finally {
    isDone = true
    await killing
  }
  const handled = readHandled()
  const distinct = [...new Set(handled.map(Number))].sort((left, right) => left - right)
  expect(distinct).toEqual(Array.from({ length: jobCount }, (_, index) => index))
  expect(await db.count()).toBe(0)
  console.log(`${handled.length} deliveries, ${killCount} kills`)
})
