// Starts 200 profiled worker threads, a few at a time. Half exit normally and half are terminated mid-work. Prints a
// summary of their profiles.
import { Worker } from 'node:worker_threads'
import { seededRandom, systemClock } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { startProfiler } from '@stratakv/profiler'
import { decodeProfile } from '@stratakv/profiler/stacks'

const workerCount = 200
const concurrency = 8

const profiler = await startProfiler(
  { fileSystem: createMemoryDisk({ random: seededRandom(1) }), clock: systemClock() },
  { directory: '/profiles', intervalMs: 1000, frequencyHz: 500 },
)
let startedCount = 0
const codes: number[] = []
await Promise.all(
  Array.from({ length: concurrency }, async () => {
    while (startedCount < workerCount) {
      const number = startedCount++
      const profiling = profiler.thread(`burner-${number}`)
      const worker = new Worker(new URL('./burning-worker.js', import.meta.url), {
        workerData: { profiling },
        transferList: [profiling],
      })
      const ended = new Promise<number>((resolve, reject) => worker.on('exit', resolve).on('error', reject))
      if (number % 2 === 1) worker.once('online', () => void worker.terminate())
      codes.push(await ended)
    }
  }),
)
await profiler.close()
const entries = await profiler.profiles.list({ kind: 'cpu', thread: 'burner' })
const names = new Set<string>()
for (const entry of entries) {
  const data = await profiler.profiles.read(entry)
  for (const name of (await decodeProfile(data!)).stringTable.strings) names.add(name)
}
console.log(JSON.stringify({ endedCount: codes.length, hasWork: names.has('burnInWorker') }))
