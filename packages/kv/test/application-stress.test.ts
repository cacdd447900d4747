/**
 * JOBS=20000 and HOT_SECONDS=300 give the full runs. CLUSTER=tikv://… replaces the node that stands in for a cluster.
 * @module-tag long
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { randomBelow, seededRandom } from '@stratakv/core'
import { open } from '@stratakv/kv'
import { Queue } from '@stratakv/kv/queue'
import { StorageNode } from '@stratakv/server'
import { describe, expect, it, onTestFinished } from 'vitest'
import { collect } from './open-database.ts'
import { Opener, type OpenerContext, ownerOf, temporaryDirectory } from './support/opener.ts'

const jobCount = Number(process.env.JOBS ?? 2000)
const hotMs = 1000 * Number(process.env.HOT_SECONDS ?? 10)
const watchCount = 10_000
/** The default of `listen`. */
const maxInterruptions = 10
const range = (count: number) => Array.from({ length: count }, (_, index) => index)

describe.each(['a directory', 'a cluster'])('on %s', { timeout: 1_800_000 }, (kind) => {
  async function newLocation(): Promise<string> {
    const dataDir = temporaryDirectory()
    if (kind === 'a directory') return dataDir
    if (process.env.CLUSTER !== undefined) {
      await using db = await open(process.env.CLUSTER)
      await db.clear([])
      return process.env.CLUSTER
    }
    const node = await StorageNode.open({
      dataDir,
      config: { 'server.addr': '127.0.0.1:0', 'embedded-pd.addr': '127.0.0.1:0' },
    })
    onTestFinished(() => node.close())
    return `tikv://${(await node.serve()).pd}`
  }

  it(`the faulty ones of ${jobCount} jobs become dead letters, and no short healthy one, while consumers are killed and redeployed`, async () => {
    const [location, logs] = [await newLocation(), temporaryDirectory()]
    const faults = ['crash', 'throw', 'hang', 'slow']
    const faultOf = (index: number) =>
      index % 250 === 100 && index < 2000 + jobCount / 10 ? faults[Math.floor(index / 250) % 4]! : 'none'
    const ids = range(jobCount).map((index) => `${faultOf(index)} ${index}`)
    {
      await using db = await open(location)
      const queue = new Queue(db.subspace(['jobs']))
      for (let next = 0; next < jobCount; next += 100)
        await db.transaction((tx) => ids.slice(next, next + 100).map((id) => queue.enqueueIn(tx, 0, { id })))
    }
    const exitedAt = new Map<number, number>()
    const consumers: Opener[] = []
    let isDone = false
    const supervise = async (slot: number) => {
      while (!isDone) {
        const opener = await Opener.start(location)
        consumers[slot] = opener
        opener.run(consume, logs).catch(() => {})
        await opener.exited
        exitedAt.set(opener.child.pid!, Date.now())
      }
    }
    const supervisors = range(3).map(supervise)
    await expect.poll(() => readdirSync(logs).length).toBeGreaterThan(0)
    // It would stay the owner if it could write.
    await using db = await open(location, { readOnly: true })
    const queue = new Queue(db.subspace(['jobs']))
    const random = seededRandom(3)
    let stopCount = 0
    try {
      for (let jobs = await collect(queue.list(), 200); jobs.length > 0; jobs = await collect(queue.list(), 200)) {
        // Nothing can tell a job that is killed again and again from one that crashes.
        const isAtRisk = jobs.some(({ id, interruptions }) => id.startsWith('slow') && interruptions >= 2)
        const isAlmostDone = jobs.every(({ id }) => !id.startsWith('none')) && stopCount >= 8
        if (!isAlmostDone)
          consumers[randomBelow(random, 3)]!.child.kill(stopCount++ % 2 === 0 && !isAtRisk ? 'SIGKILL' : 'SIGTERM')
        await sleep(1000 + randomBelow(random, 6000))
      }
    } finally {
      isDone = true
      await Promise.all([...consumers.map((opener) => opener.kill()), ...supervisors])
    }

    const deadLetters = await collect(queue.deadLetters())
    const deadIds = deadLetters.map(({ id }) => id)
    // A long job can be running during as many crashes as the jobs that cause them.
    const bystanders = deadLetters.filter(({ id }) => id.startsWith('slow'))
    for (const bystander of bystanders) expect(bystander).toMatchObject({ interruptions: maxInterruptions })
    expect(deadIds.filter((id) => !id.startsWith('slow'))).toEqual(
      ids.filter((id) => /crash|throw|hang/.test(id)).sort(),
    )
    const runs = new Map(ids.map((id) => [id, [] as { start: number; end: number; outcome?: string }[]]))
    for (const pid of readdirSync(logs)) {
      const latest = new Map<string, { end: number; outcome?: string }>()
      for (const line of readFileSync(join(logs, pid), 'utf8').split('\n').slice(0, -1)) {
        const [id, event, at] = JSON.parse(line)
        const run = { start: at, end: exitedAt.get(Number(pid))! }
        if (event !== 'start') Object.assign(latest.get(id)!, { end: at, outcome: event })
        else if (latest.set(id, run)) runs.get(id)!.push(run)
      }
    }
    const overlaps = [...runs].filter(([, list]) =>
      list
        .sort((left, right) => left.start - right.start)
        .some(({ start }, index) => start < (list[index - 1]?.end ?? 0)),
    )
    const unfinished = [...runs].filter(
      ([id, list]) => /none|slow/.test(id) && !deadIds.includes(id) && !list.some(({ outcome }) => outcome === 'done'),
    )
    expect([overlaps, unfinished, await db.count()]).toEqual([[], [], 2 * deadIds.length])
    console.log(
      `${[...runs.values()].flat().length} deliveries, ${deadIds.length} dead letters, ${exitedAt.size} processes`,
    )
  })

  it(`${watchCount} watches all fire in order, in two processes and across a takeover`, async () => {
    const location = await newLocation()
    const openers = [await Opener.open(location), await Opener.open(location), await Opener.open(location)]
    const expectSeen = async (opener: Opener, seen: string) => {
      const distinct = () => opener.run(() => [...new Set(Reflect.get(globalThis, 'seen'))])
      await expect.poll(distinct, { interval: 500, timeout: 120_000 }).toEqual([seen])
    }
    const write = (rounds: number[]) => openers[2]!.run(writeInboxes, { watchCount, rounds })
    for (const opener of openers) await opener.run(watchInboxes, watchCount)
    await write([1, 2])
    for (const opener of openers) await expectSeen(opener, '12')
    if (kind === 'a directory') expect(ownerOf(location)).toBe(openers[0]!.child.pid)
    const written = write([3, 4, 5])
    await sleep(300)
    await openers[0]!.kill()
    await written
    for (const opener of openers.slice(1)) await expectSeen(opener, '12345')
  })

  it(`four processes share a hot key fairly for ${hotMs / 1000} s`, async () => {
    const location = await newLocation()
    const openers: Opener[] = []
    for (const _ of range(4)) openers.push(await Opener.open(location))
    const results = await Promise.all(openers.map((opener) => opener.run(useHotKey, hotMs)))
    const total = results.reduce((sum, { count }) => sum + count, 0)
    console.log(results)
    expect(results.filter(({ count }) => count < total / 10)).toEqual([])
  })
})

it('names an owner that does not respond', { timeout: 120_000 }, async () => {
  const directory = temporaryDirectory()
  const { child } = await Opener.open(directory)
  await using db = await open(directory)
  child.kill('SIGSTOP')
  const errors = await Promise.all([db.get(['k']), db.set(['k'], 0)].map((call) => call.catch(String)))
  child.kill('SIGCONT')
  for (const error of errors) expect(error).toContain(`process ${child.pid}, which owns ${directory}, does not respond`)
})

function consume({ db, Queue, fs }: OpenerContext, logs: string): void {
  const visibilityTimeoutMs = 2000
  const handle = async ({ id, signal }: { id: string; signal: AbortSignal }) => {
    const note = (event: string) =>
      fs.appendFileSync(`${logs}/${process.pid}`, `${JSON.stringify([id, event, Date.now()])}\n`)
    note('start')
    if (id.startsWith('crash')) process.kill(process.pid, 'SIGKILL')
    await new Promise((resolve) => {
      signal.addEventListener('abort', resolve)
      if (!id.startsWith('hang')) setTimeout(resolve, id.startsWith('slow') ? 5 * visibilityTimeoutMs : 5)
    })
    note(signal.aborted || id.startsWith('throw') ? 'failed' : 'done')
    if (id.startsWith('throw')) throw new Error('faulty')
    if (id.startsWith('hang')) await new Promise(() => {})
  }
  const options = {
    concurrency: 16,
    visibilityTimeoutMs,
    timeoutMs: 6 * visibilityTimeoutMs,
    backoffMs: 10,
    onError() {},
  }
  new Queue(db.subspace(['jobs'])).listen(handle, options)
  process.once('SIGTERM', () => db.close().then(() => process.exit()))
}

async function watchInboxes({ db }: OpenerContext, watchCount: number): Promise<void> {
  const seen = Array.from({ length: watchCount }, () => '')
  Reflect.set(globalThis, 'seen', seen)
  const watch = async (user: number) => {
    for await (const { value } of db.watch(['inbox', user])) seen[user] += value
  }
  for (const user of seen.keys()) void watch(user)
  await db.set(['ready', process.pid], true)
}

async function writeInboxes({ db }: OpenerContext, { watchCount, rounds }: { watchCount: number; rounds: number[] }) {
  for (const round of rounds) {
    for (let first = 0; first < watchCount; first += 100) {
      await db.transaction((tx) => {
        for (let user = first; user < first + 100; user++) tx.set(['inbox', user], round)
      })
    }
  }
}

async function useHotKey({ db }: OpenerContext, durationMs: number): Promise<{ count: number; maxMs: number }> {
  const key = ['hot']
  const calls = [
    () => db.increment(key),
    () => db.set(key, 0),
    () => db.delete(key),
    () => db.transaction(async (tx) => tx.set(key, ((await tx.get(key)) ?? 0) + 1)),
  ]
  const result = { count: 0, maxMs: 0 }
  for (let at = Date.now(), end = at + durationMs; at < end; at = Date.now(), result.count++) {
    await calls[Math.floor(Math.random() * calls.length)]!()
    result.maxMs = Math.max(result.maxMs, Date.now() - at)
  }
  return result
}
