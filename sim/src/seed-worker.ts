import { parentPort, workerData } from 'node:worker_threads'
import { runKvSeed } from './kv/run-kv-seed.ts'
import { runLastingSeed } from './lasting/run-lasting-seed.ts'
import { runSeed, type SeedOptions } from './run-seed.ts'

/** Shared counter that is incremented as simulated time advances. The main thread polls it to detect livelocks. */
const progress = workerData as Int32Array

parentPort!.on('message', async ({ seed, options }: { seed: number; options: SeedOptions }) => {
  const run = options.kv ? runKvSeed : options.lasting ? runLastingSeed : runSeed
  const result = await run(seed, options, () => Atomics.add(progress, 0, 1)).catch((error: Error) => error)
  parentPort!.postMessage(result)
})
parentPort!.postMessage('ready')
