import type { MessagePort } from 'node:worker_threads'
import { concatBytes, systemRandom } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { type CpuSampler, openCpuSampler } from './cpu-sampler.ts'
import { WindowRecorder } from './window-recorder.ts'

/**
 * A command from the main thread to a worker. The main thread drives the timing, so that all threads have the same
 * windows and workers need no timers. A timer would keep a worker alive.
 */
export type WorkerCommand =
  | { readonly type: 'begin'; readonly frequencyHz: number }
  | { readonly type: 'rotate' }
  | { readonly type: 'take' }
  | { readonly type: 'drop' }
  | { readonly type: 'end' }

/**
 * The response to `take`: an uncompressed profile.proto message without a start time or duration. Its buffer is
 * transferred to the main thread.
 */
export interface WorkerResponse {
  readonly profile: Uint8Array
}

/**
 * Profiles the calling worker thread for the main thread's profiler, for as long as the worker runs. The port does not
 * keep the worker alive. Samples not yet sent to the main thread are flushed when the worker exits normally, but are
 * lost on `terminate`.
 *
 * @param port from {@link ContinuousProfiler.thread}, passed by the main thread in `workerData` and `transferList`
 * @example
 * ```ts
 * import { once } from 'node:events'
 * import { isMainThread, Worker, workerData } from 'node:worker_threads'
 * import { createNodeFileSystem } from '@stratakv/file-io'
 * import { profileThread, startProfiler } from '@stratakv/profiler'
 *
 * if (isMainThread) {
 *   const fileSystem = createNodeFileSystem()
 *   const profiler = await startProfiler({ fileSystem }, { directory: './profiles' })
 *   const port = profiler.thread('resize-1')
 *   const options = { workerData: port, transferList: [port] }
 *   await once(new Worker(new URL(import.meta.url), options), 'exit')
 *   await profiler.close()
 * } else {
 *   profileThread(workerData)
 *   // The worker does its work here.
 * }
 * ```
 */
export function profileThread(port: MessagePort): void {
  checkArgument('port', port, is.anyObject)

  let recording: { readonly sampler: CpuSampler; readonly recorder: WindowRecorder } | undefined
  const begin = async (frequencyHz: number) => {
    const sampler = await openCpuSampler(systemRandom(), frequencyHz)
    recording = { sampler, recorder: new WindowRecorder(sampler, frequencyHz) }
  }
  const send = () => {
    if (recording === undefined) return
    const chunks = recording.recorder.take({ unixMs: 0, durationMs: 0 })
    const profile = concatBytes(...Array.from(chunks, (chunk) => chunk.encode()))
    port.postMessage({ profile } satisfies WorkerResponse, [profile.buffer as ArrayBuffer])
  }
  const end = () => {
    recording?.recorder.end()
    send()
    recording?.sampler.close()
    recording = undefined
  }

  const handle = async (command: WorkerCommand) => {
    if (command.type === 'begin') await begin(command.frequencyHz)
    else if (command.type === 'take') send()
    else if (command.type === 'end') end()
    else if (command.type === 'drop') recording?.recorder.drop()
    else {
      recording?.recorder.rotate()
      recording?.recorder.mergeFinishedWindows()
    }
  }

  // On failure the worker continues without profiling. If the inspector is missing, the main thread reports that.
  port.on('message', (command: WorkerCommand) => void handle(command).catch(() => port.close()))
  port.unref()
  process.once('exit', () => void handle({ type: 'end' }).catch(() => {}))
}
