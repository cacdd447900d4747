import type { AnalysisRequest, ExportFormat, ProfileReport } from './profile-analysis.ts'
import type { WorkerResult, WorkerTask } from './profile-worker.ts'

let worker: Worker | undefined
let lastId = 0
const waiting = new Map<number, (result: WorkerResult) => void>()

/**
 * Decodes, merges and compares profiles in the worker. The file buffers are transferred to it. @throws the worker's
 * error
 */
export async function analyzeInWorker(request: AnalysisRequest): Promise<ProfileReport> {
  const files = [...request.stores, ...(request.before ?? [])].flat()
  const { report } = await send(
    { request },
    files.map(({ buffer }) => buffer),
  )
  return report!
}

/** Exports the profiles of the last analysis as one file. @throws the worker's error */
export async function fileFromWorker(format: ExportFormat): Promise<Uint8Array> {
  const { file } = await send({ save: format }, [])
  return file!
}

async function send(
  task: { readonly request: AnalysisRequest } | { readonly save: ExportFormat },
  transferred: Transferable[],
): Promise<WorkerResult> {
  worker ??= start()
  const id = ++lastId
  const result = await new Promise<WorkerResult>((resolve) => {
    waiting.set(id, resolve)
    worker!.postMessage({ id, ...task } satisfies WorkerTask, transferred)
  })
  if (result.error !== undefined) throw new Error(result.error)
  return result
}

function start(): Worker {
  const started = new Worker('profile-worker.js', { type: 'module' })
  started.onmessage = ({ data: result }: MessageEvent<WorkerResult>) => {
    waiting.get(result.id)?.(result)
    waiting.delete(result.id)
  }
  // The worker script failed to load. The next request tries again.
  started.onerror = () => {
    worker = undefined
    for (const [id, resolve] of waiting) resolve({ id, error: 'failed to start the profile worker' })
    waiting.clear()
  }
  return started
}
