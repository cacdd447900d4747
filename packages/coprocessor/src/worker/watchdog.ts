import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { MiB } from '@stratakv/core'
import type { WorkerLimits } from './protocol.ts'

/** The indexes of the words that the threads share. */
const word = { stepCount: 0, maxStepMs: 1, maxMemoryMib: 2, unchanging: 3 } as const
/** A process can touch some tens of megabytes in this time. */
const pollIntervalMs = 10

const script = `
const { workerData: shared, parentPort } = require('node:worker_threads')
const storePid = process.ppid
function kill(reason) {
  try {
    require('node:fs').writeSync(1, reason)
  } finally {
    process.kill(process.pid, 'SIGKILL')
  }
}
parentPort.postMessage('started')
for (let stepCount, stepStart; ; Atomics.wait(shared, ${word.unchanging}, 0, ${pollIntervalMs})) {
  if (stepCount !== Atomics.load(shared, ${word.stepCount})) {
    stepCount = Atomics.load(shared, ${word.stepCount})
    stepStart = process.cpuUsage()
  }
  const { user, system } = process.cpuUsage(stepStart)
  const maxMs = Atomics.load(shared, ${word.maxStepMs})
  const maxMib = Atomics.load(shared, ${word.maxMemoryMib})
  if (user + system > 1000 * maxMs) kill(maxMs + ' ms of CPU time for a single row')
  if (process.memoryUsage.rss() > ${MiB(1)} * maxMib) kill(maxMib + ' MiB of memory')
  if (process.ppid !== storePid) kill('')
}`

/**
 * A thread that kills its process at a limit, or when the store is gone. It first names the limit on standard output. It
 * measures with the operating system, so native code and buffers count, and a busy machine does not use up the time.
 */
export class Watchdog {
  /** Until then, nothing is enforced. */
  readonly started: Promise<unknown>
  readonly #shared = new Int32Array(new SharedArrayBuffer(16)).fill(2 ** 31 - 1, word.maxStepMs, word.unchanging)

  constructor() {
    this.started = once(new Worker(script, { eval: true, execArgv: [], workerData: this.#shared }), 'message')
  }

  setLimits({ maxStepMs, maxMemoryBytes }: WorkerLimits, allowanceBytes: number): void {
    Atomics.store(this.#shared, word.maxStepMs, maxStepMs)
    Atomics.store(this.#shared, word.maxMemoryMib, Math.ceil((maxMemoryBytes + allowanceBytes) / MiB(1)))
  }

  startStep(): void {
    Atomics.add(this.#shared, word.stepCount, 1)
  }
}
