// Passes jobs through a queue, and prints a QueueResult. Node and Deno both run this file.
export interface QueueResult {
  /** Jobs per second: in all, in the second tenth of them, and in the last. */
  readonly rate: number
  readonly firstRate: number
  readonly lastRate: number
  /** The number of distinct jobs. */
  readonly handledCount: number
}

interface Payload {
  readonly id: number
  readonly text: string
}

const [impl, path, countText] = process.argv.slice(2) as [string, string, string]
const jobCount = Number(countText)
const inFlightCount = 32

async function openQueue(handle: (payload: Payload) => void): Promise<(payload: Payload) => Promise<unknown>> {
  if (impl === 'deno-kv') {
    const db = await Reflect.get(globalThis, 'Deno').openKv(path)
    db.listenQueue(handle)
    return (payload) => db.enqueue(payload)
  }
  const [{ open }, { Queue }] = await Promise.all([import('@stratakv/kv'), import('@stratakv/kv/queue')])
  const queue = new Queue<Payload>(await open(path))
  queue.listen(({ payload }) => handle(payload), { concurrency: inFlightCount })
  return (payload) => queue.enqueue(payload)
}

const handled = new Set<number>()
const times = [0]
let nextId = 0
const enqueueNext = () => nextId < jobCount && enqueue({ id: nextId++, text: 'x'.repeat(200) })
const enqueue = await openQueue(({ id }) => {
  if (handled.has(id)) return
  handled.add(id)
  times.push(performance.now())
  if (handled.size < jobCount) return void enqueueNext()
  const rateOf = (from: number, to: number) =>
    (100 * jobCount * (to - from)) / (times[(to * jobCount) / 10]! - times[(from * jobCount) / 10]!)
  const result: QueueResult = {
    rate: rateOf(0, 10),
    firstRate: rateOf(1, 2),
    lastRate: rateOf(9, 10),
    handledCount: handled.size,
  }
  process.stdout.write(JSON.stringify(result), () => process.exit())
})
times[0] = performance.now()
for (let count = 0; count < inFlightCount; count++) void enqueueNext()
