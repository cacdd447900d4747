import { Worker } from 'node:worker_threads'
import type { Clock } from '@stratakv/core'
import type { FuzzReport } from '@stratakv/testkit/internal'

export interface WorkerTask {
  readonly targetName: string
  readonly seed: number
  readonly runCount: number
  /**
   * Shared with the watchdog: two 32-bit words (the number of inputs so far, and the length of the current input),
   * followed by the current input.
   */
  readonly shared: SharedArrayBuffer
}

export type WorkerResult =
  | { readonly kind: 'done'; readonly report: FuzzReport }
  | { readonly kind: 'finding'; readonly input: Uint8Array; readonly message: string; readonly stack: string }

/** Maximum size of the input that the watchdog can report after a hang. */
const maxInputBytes = 64 * 1024
/**
 * Time without progress after which a decoder counts as hung. Inputs are a few kilobytes, so this is ample even on a
 * busy machine.
 */
const hangTimeoutMs = 20_000
/** Heap limit of a worker, about a hundred times what decoding small inputs needs. */
const maxHeapMegabytes = 512

/** Workers do not inherit the loader that runs TypeScript. */
const workerScript = `import(${JSON.stringify(import.meta.resolve('../../test/run-typescript.mjs'))})
  .then(() => import(${JSON.stringify(import.meta.resolve('./fuzz-worker.ts'))}))`

/** Runs one target in a thread of its own, which is terminated when it hangs or runs out of memory. Never rejects. */
export function runTarget(
  clock: Clock,
  task: Omit<WorkerTask, 'shared'>,
  onProgress: (doneCount: number) => void,
): Promise<WorkerResult> {
  const shared = new SharedArrayBuffer(8 + maxInputBytes)
  const header = new Int32Array(shared, 0, 2)
  const current = () => new Uint8Array(shared, 8).slice(0, Math.min(header[1]!, maxInputBytes))
  return new Promise((resolve) => {
    const worker = new Worker(workerScript, {
      eval: true,
      workerData: { ...task, shared },
      resourceLimits: { maxOldGenerationSizeMb: maxHeapMegabytes },
    })
    let seen = -1
    const settle = (result: WorkerResult) => {
      timer.cancel()
      void worker.terminate()
      resolve(result)
    }
    const watch = () => {
      const doneCount = Atomics.load(header, 0) >>> 0
      // Startup, which generates the seeds, does not count as a hang.
      if (doneCount !== 0 && doneCount === seen) {
        settle({ kind: 'finding', input: current(), message: `timed out after ${hangTimeoutMs} ms`, stack: '' })
        return
      }
      seen = doneCount
      onProgress(doneCount)
      timer = clock.after(hangTimeoutMs, watch)
    }
    let timer = clock.after(hangTimeoutMs, watch)
    worker.once('message', settle)
    worker.once('error', (error: Error) =>
      settle({ kind: 'finding', input: current(), message: String(error), stack: String(error.stack) }),
    )
  })
}
