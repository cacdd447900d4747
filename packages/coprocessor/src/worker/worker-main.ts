// The program of a worker process. It runs one request at a time, with the same executors as the store, on rows that it gets
// from the store.
import { setFlagsFromString } from 'node:v8'
import { type PairBatch, runSteps, systemClock, systemRandom } from '@stratakv/core'
import { ProtoDecodeError } from '@stratakv/proto'
import { createReferenceChecksum } from '@stratakv/wasm'
import { CoprocessorError } from '../errors.ts'
import { type PairSource, ScanLoop, type Task } from '../executor/scan-loop.ts'
import { parseTask } from '../executor/task.ts'
import type { WorkerCommand, WorkerLimits, WorkerMessage, WorkerReply } from './protocol.ts'
import { Watchdog } from './watchdog.ts'

/** A result exists as rows, in the growing buffer of the encoder, and as a message. */
const resultCopyCount = 4
/** A batch exists twice while it is received, and functions such as LIKE need four bytes for a character. */
const batchCopyCount = 8

const deps = { clock: systemClock(), random: systemRandom(), checksum: createReferenceChecksum() }
const watchdog = new Watchdog()
let current: { readonly task: Task; readonly source: StoreSource } | undefined

function send(reply: WorkerReply): void {
  process.send!({ reply, residentBytes: process.memoryUsage.rss() } satisfies WorkerMessage)
}

class StoreSource implements PairSource {
  readonly #limits: WorkerLimits
  #heldBytes = 0
  #allowanceBytes = 0
  #resume: ((batch: PairBatch) => void) | undefined

  constructor(limits: WorkerLimits) {
    this.#limits = limits
  }

  nextBatch(limit: number): Promise<PairBatch> {
    send({ type: 'read', limit, heldBytes: this.#heldBytes })
    return new Promise((resolve) => {
      this.#resume = resolve
    })
  }

  /** The store sends a batch only if its quota has room for what the request holds. */
  receive(batch: PairBatch): void {
    const neededBytes = resultCopyCount * this.#heldBytes + batchCopyCount * batch.bytes.length
    this.#allowanceBytes = Math.max(this.#allowanceBytes, neededBytes)
    watchdog.setLimits(this.#limits, this.#allowanceBytes)
    this.#resume!(batch)
  }

  pause(): void {
    watchdog.startStep()
  }

  charge(bytes: number): void {
    this.#heldBytes += bytes
  }
}

async function handle(command: WorkerCommand): Promise<void> {
  await watchdog.started
  watchdog.startStep()
  if (command.type === 'parse') {
    watchdog.setLimits(command.limits, 0)
    const task = parseTask(command.request, { ...deps, dialect: command.dialect })
    current = { task, source: new StoreSource(command.limits) }
    const { kind, executors, startTs, ranges, reverse } = task
    send({ type: 'parsed', plan: { kind, executors, startTs, ranges, reverse } })
  } else if (command.type === 'run') {
    // Nothing waits for this event loop, and each batch costs a round trip.
    const loop = new ScanLoop(current!.source, deps.clock, Infinity)
    const result = await runSteps(current!.task.run(loop))
    current = undefined
    send({ type: 'done', result: { ...result, pairCount: loop.pairCount, pairBytes: loop.pairBytes } })
  } else {
    current!.source.receive(command.batch)
  }
}

function fail(error: Error): void {
  const otherCode = error instanceof ProtoDecodeError ? 'COPROCESSOR_MALFORMED' : 'COPROCESSOR_WORKER_FAILED'
  send({ type: 'failed', code: error instanceof CoprocessorError ? error.code : otherCode, message: error.message })
}

// Garbage counts as resident memory, and by default the heap grows to four times the live data.
setFlagsFromString('--heap-growing-percent=50')
process.title = 'stratakv-coprocessor'
// A signal to the process group is meant for the store, which ends its workers itself.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {})
process.on('message', (command: WorkerCommand) => void handle(command).catch(fail))
process.on('disconnect', () => process.exit())
if (!process.connected) process.exit()
