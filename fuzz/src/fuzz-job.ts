import { Worker } from 'node:worker_threads'
import type { Clock } from '@stratakv/core'
import type { FuzzReport } from '@stratakv/testkit'

export interface WorkerTask {
  readonly targetName: string
  readonly seed: number
  readonly runCount: number
  /** Two 32-bit words (inputs so far, length of the current one), then the current input. */
  readonly shared: SharedArrayBuffer
}

export type WorkerResult =
  | { readonly kind: 'done'; readonly report: FuzzReport }
  | { readonly kind: 'finding'; readonly input: Uint8Array; readonly message: string; readonly stack: string }

/** The longest input that can be shown after a hang. */
const maxInputBytes = 64 * 1024
/** A decoder that spends this long on a few kilobytes is hanging, even on a busy machine. */
const hangMs = 20_000
/** The heap of a worker: decoders of small inputs need a hundredth of it. */
const maxHeapMegabytes = 512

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
    const worker = new Worker(new URL('./fuzz-worker.js', import.meta.url), {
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
        settle({ kind: 'finding', input: current(), message: `timed out after ${hangMs} ms`, stack: '' })
        return
      }
      seen = doneCount
      onProgress(doneCount)
      timer = clock.after(hangMs, watch)
    }
    let timer = clock.after(hangMs, watch)
    worker.once('message', settle)
    worker.once('error', (error) =>
      settle({ kind: 'finding', input: current(), message: String(error), stack: String(error.stack) }),
    )
  })
}
