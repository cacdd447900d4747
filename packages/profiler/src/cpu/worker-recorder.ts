import type { MessagePort } from 'node:worker_threads'
import { checkArgument, concatBytes, is, systemRandom } from '@stratakv/core'
import { type CpuSampler, openCpuSampler } from './cpu-sampler.ts'
import { WindowRecorder } from './window-recorder.ts'

/**
 * What the main thread tells a worker. The main thread keeps the time, so that all threads have the same windows, and a worker needs no
 * timer, which would keep it from ending.
 */
export type WorkerOrder =
  | { readonly do: 'begin'; readonly frequencyHz: number }
  | { readonly do: 'turn' }
  | { readonly do: 'take' }
  | { readonly do: 'drop' }
  | { readonly do: 'end' }

/** The answer to `take`: a message of profile.proto, not gzipped and without times. Its memory moves to the main thread. */
export interface WorkerAnswer {
  readonly profile: Uint8Array
}

/**
 * Records the worker thread that calls it, for the profiler of the main thread, as long as the worker runs. The port does not keep the
 * worker running. What a worker did since its last answer is sent when it ends by itself, and lost when `terminate` ends it.
 *
 * @param port from {@link ContinuousProfiler.thread}, which the main thread has passed on in `workerData` and `transferList`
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
    const parts = recording.recorder.take({ unixMs: 0, durationMs: 0 })
    const profile = concatBytes(...Array.from(parts, (part) => part.encode()))
    port.postMessage({ profile } satisfies WorkerAnswer, [profile.buffer as ArrayBuffer])
  }
  const end = () => {
    recording?.recorder.end()
    send()
    recording?.sampler.close()
    recording = undefined
  }
  const obey = async (order: WorkerOrder) => {
    if (order.do === 'begin') await begin(order.frequencyHz)
    else if (order.do === 'take') send()
    else if (order.do === 'end') end()
    else if (order.do === 'drop') recording?.recorder.drop()
    else {
      recording?.recorder.turn()
      recording?.recorder.add()
    }
  }
  // A worker goes on without its profiles. Where there is no inspector, the main thread has none either, and says so.
  port.on('message', (order: WorkerOrder) => void obey(order).catch(() => port.close()))
  port.unref()
  process.once('exit', () => void obey({ do: 'end' }).catch(() => {}))
}
