import { parentPort, workerData } from 'node:worker_threads'
import { FuzzFindingError, fuzz, tryInput } from '@stratakv/testkit/internal'
import { installAllocationGuard } from './allocation-guard.ts'
import type { WorkerResult, WorkerTask } from './fuzz-job.ts'
import { targets } from './targets.ts'

const { targetName, seed, runCount, shared } = workerData as WorkerTask
const header = new Int32Array(shared, 0, 2)
const current = new Uint8Array(shared, header.byteLength)
const target = targets.find(({ name }) => name === targetName)!
const guard = installAllocationGuard()
// Most inputs are rejected, and capturing a stack is half the cost of a rejection. A finding is rerun with stacks
// enabled.
const stackFrameCount = Error.stackTraceLimit
Error.stackTraceLimit = 0

let result: WorkerResult
try {
  const report = fuzz(target, {
    seed,
    runCount,
    onInput(input) {
      // Publish the progress and the current input for the watchdog. The copy is cheap, at most two kilobytes.
      Atomics.add(header, 0, 1)
      header[1] = input.length
      current.set(input.length > current.length ? input.subarray(0, current.length) : input)
      guard.setInputSize(input.length)
    },
  })
  result = { kind: 'done', report }
} catch (error) {
  guard.setInputSize(Number.POSITIVE_INFINITY)
  Error.stackTraceLimit = stackFrameCount
  const input = error instanceof FuzzFindingError ? error.input : current.slice(0, header[1])
  result = { kind: 'finding', input, message: String(error), stack: captureStack(input) }
}
parentPort!.postMessage(result)

function captureStack(input: Uint8Array): string {
  try {
    tryInput(target, input)
    return 'the input did not fail when rerun alone'
  } catch (error) {
    const { cause } = error as Error
    return cause instanceof Error ? String(cause.stack) : String(error)
  }
}
