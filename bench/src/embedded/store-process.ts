// The process of one store in `bench embedded`, under Node or Deno. It runs each `Command` that arrives as a JSON line on
// stdin, and responds with a JSON line on stdout. Arguments: the store's name, its directory, the peers' directory, the
// number of keys, and the seed.
import { deepStrictEqual, strictEqual } from 'node:assert'
import { createInterface } from 'node:readline'
import { type StoreName, stores, type User } from './stores.ts'

export type Operation = keyof typeof operations
/** `run`, `repeat`, `first-gets` and `import` respond with a {@link Trial}, and `versions` with the expected version of each key. */
export type Command =
  | { readonly type: 'load' | 'import' | 'set-one' | 'versions' | 'cpu' | 'memory' }
  | { readonly type: 'run'; readonly operation: Operation; readonly callerCount: number; readonly durationMs: number }
  | { readonly type: 'repeat'; readonly operation: Operation; readonly count: number }
  | { readonly type: 'first-gets'; readonly count: number }
  | { readonly type: 'verify'; readonly versions: readonly number[] }
export interface Trial {
  readonly count: number
  readonly elapsedMs: number
}

const [name, directory, peers, ...numbers] = process.argv.slice(2)
const [keyCount, seed] = numbers.map(Number) as [number, number]
const batchSize = 500
const listLimit = 100
const store = await stores[name as StoreName](directory!, peers!)
/** What the store has acknowledged. */
const versions = new Array<number>(keyCount).fill(0)

function userOf(id: number, version: number): User {
  const words = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12].map((index) =>
    (Math.imul(id + index, 0x9e3779b1 * index) >>> 0).toString(36),
  )
  return {
    id,
    version,
    name: `User ${id}`,
    email: `user${id}@example.com`,
    tags: ['member', 'active'],
    bio: words.join(' '),
  }
}
/** The values are built in advance, so that building them is not measured. */
const users = versions.map((version, id) => userOf(id, version))

let state = seed | 1
/** Marsaglia's xorshift, which is the same under Node and Deno. */
function randomBelow(limit: number): number {
  state ^= state << 13
  state ^= state >>> 17
  state ^= state << 5
  return (state >>> 0) % limit
}

async function get(id: number): Promise<void> {
  const user = await store.get(id)
  if (user?.id !== id || user.version !== versions[id]) throw new Error(`wrong value of key ${id}`)
}

const unread = [...versions.keys()]
/** Reads keys that this process has not read yet, in random order. */
async function firstGets(count: number): Promise<Trial> {
  const startedAt = performance.now()
  for (let done = 0; done < count; done++) {
    const index = randomBelow(unread.length)
    await get(unread[index]!)
    unread[index] = unread.at(-1)!
    unread.pop()
  }
  return { count, elapsedMs: performance.now() - startedAt }
}

/** The keys of the sets in flight. The order of two concurrent sets of one key would be unknown. */
const beingSet = new Set<number>()

/** Each checks its result, so that a store cannot gain from a wrong one. */
const operations = {
  get: () => get(randomBelow(keyCount)),
  async list() {
    const start = randomBelow(keyCount - listLimit)
    const entries = await store.list(start, listLimit)
    const isRight = entries.every(([id, user], index) => id === start + index && user.version === versions[id])
    if (!isRight || entries.length !== listLimit) throw new Error(`wrong entries from key ${start} on`)
  },
  async set() {
    let id = randomBelow(keyCount)
    while (beingSet.has(id)) id = randomBelow(keyCount)
    beingSet.add(id)
    await store.set({ ...users[id]!, version: ++versions[id]! })
    beingSet.delete(id)
  },
  async transaction() {
    const id = randomBelow(keyCount)
    await store.update(id, (user) => ({ ...user, version: user.version + 1 }))
    versions[id]!++
  },
}

async function run(operation: () => Promise<void>, callerCount: number, durationMs: number): Promise<Trial> {
  const startedAt = performance.now()
  let count = 0
  const caller = async () => {
    for (; performance.now() - startedAt < durationMs; count++) await operation()
  }
  await Promise.all(Array.from({ length: callerCount }, caller))
  return { count, elapsedMs: performance.now() - startedAt }
}

async function repeat(operation: () => Promise<void>, count: number): Promise<Trial> {
  const startedAt = performance.now()
  for (let done = 0; done < count; done++) await operation()
  return { count, elapsedMs: performance.now() - startedAt }
}

async function verify(expected: readonly number[]): Promise<void> {
  for (let start = 0; start <= keyCount; start += batchSize) {
    const entries = await store.list(start, batchSize)
    strictEqual(entries.length, Math.min(batchSize, keyCount - start))
    for (const [index, entry] of entries.entries())
      deepStrictEqual(entry, [start + index, { ...users[start + index], version: expected[start + index] }])
  }
}

async function load(rows = users): Promise<void> {
  for (let start = 0; start < keyCount; start += batchSize) await store.setAll(rows.slice(start, start + batchSize))
}

/** Loads all keys in random order, and reads the last one, which waits for a commit that ends in the background. */
async function importAll(): Promise<Trial> {
  const rows = [...users]
  for (let index = rows.length - 1; index > 0; index--) {
    const other = randomBelow(index + 1)
    ;[rows[index], rows[other]] = [rows[other]!, rows[index]!]
  }
  const { elapsedMs } = await repeat(async () => {
    await (store.import ?? load)(rows)
    await get(rows.at(-1)!.id)
  }, 1)
  return { count: keyCount, elapsedMs }
}

/** The CPU time of all threads so far, in microseconds. */
function cpu(): number {
  const { user, system } = process.cpuUsage()
  return user + system
}

/** The peak resident size so far, in MiB. */
const memory = () => process.resourceUsage().maxRSS / 1024

function execute(command: Command): unknown {
  if (command.type === 'run') return run(operations[command.operation], command.callerCount, command.durationMs)
  if (command.type === 'repeat') return repeat(operations[command.operation], command.count)
  if (command.type === 'first-gets') return firstGets(command.count)
  if (command.type === 'verify') return verify(command.versions)
  return { load, import: importAll, 'set-one': operations.set, versions: () => versions, cpu, memory }[command.type]()
}

for await (const line of createInterface({ input: process.stdin }))
  console.log(JSON.stringify((await execute(JSON.parse(line))) ?? null))
await store.close()
