// A worker thread of many-workers.ts: enables profiling, works for a few milliseconds, and exits.
import { workerData } from 'node:worker_threads'
import { profileThread } from '@stratakv/profiler'

/** Varies the work, so that V8 cannot optimize it away. */
function burnInWorker(seed: number): number {
  const values = Array.from({ length: 20_000 }, (_, index) => (index * seed) % 7919)
  return values.sort((left, right) => left - right)[seed]!
}

profileThread(workerData.profiling)
let sum = 0
for (let round = 1; round <= 10; round++) {
  sum += burnInWorker(round)
  // Yield, so that commands from the main thread are handled.
  await new Promise((resolve) => setImmediate(resolve))
}
if (sum < 0) throw new Error('sums of positive numbers are positive')
