// Prints the frames of its own CPU and heap profiles, and of a worker's CPU profile.
import { once } from 'node:events'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { seededRandom } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { profileThread, startProfiler } from '@stratakv/profiler'
import { decodeProfile } from '@stratakv/profiler/stacks'
import { framesOf } from '../../../src/stacks/profile-merge.ts'

const carts: number[][] = []

function priceCart() {
  for (let cart = 0; cart < 100; cart++) carts.push(new Array(100_000).fill(cart).map(Math.sqrt))
}

const framesIn = async (bytes?: Uint8Array) => (bytes ? [...framesOf(await decodeProfile(bytes)).values()].flat() : [])

async function main() {
  const fileSystem = createMemoryDisk({ random: seededRandom(1) })
  const profiler = await startProfiler(
    { fileSystem },
    { directory: '/profiles', frequencyHz: 500, intervalMs: 1000, maxOverloadDelayMs: 1e9 },
  )
  priceCart()
  const heap = await profiler.capture('heap', 0)

  const port = profiler.thread('pricing')
  const worker = new Worker(process.argv[1]!, { workerData: port, transferList: [port] })
  const cpuOf = (thread: string) => profiler.profiles.merged({ kind: 'cpu', thread, from: 0, to: Date.now() })
  // The worker begins to record and delivers its samples some time later. Mapped or not, they end this loop.
  const names = ['priceCart', priceCart.name]
  while (!(await framesIn(await cpuOf('pricing'))).some(({ name }) => names.includes(name))) {
    worker.postMessage('work')
    await once(worker, 'message')
  }
  await profiler.close()
  await worker.terminate()

  console.log(JSON.stringify(await Promise.all([heap, await cpuOf('main'), await cpuOf('pricing')].map(framesIn))))
}

if (isMainThread) void main()
else {
  profileThread(workerData)
  parentPort!.on('message', () => {
    carts.length = 0
    priceCart()
    parentPort!.postMessage('done')
  })
}
