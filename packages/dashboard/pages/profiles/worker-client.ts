import type { AnalysisRequest, ExportFormat, ProfileReport } from './profile-analysis.ts'
import type { WorkerResult, WorkerTask } from './profile-worker.ts'

let worker: Worker | undefined
let lastId = 0
const pendingRequests = new Map<number, (result: WorkerResult) => void>()

/**
 * Decodes, merges and compares profiles in the worker. The file buffers are transferred to it.
 * @throws the worker's error
 */
export async function analyzeInWorker(request: AnalysisRequest): Promise<ProfileReport> {
  const files = [...request.stores, ...(request.baseline ?? [])].flat()
  const { report } = await send(
    { request },
    files.map(({ buffer }) => buffer),
  )
  return report!
}

/** Exports the profiles of the last analysis as one file. @throws the worker's error */
export async function exportInWorker(format: ExportFormat): Promise<Uint8Array> {
  const { file } = await send({ save: format }, [])
  return file!
}

async function send(
  task: { readonly request: AnalysisRequest } | { readonly save: ExportFormat },
  transferList: Transferable[],
): Promise<WorkerResult> {
  worker ??= startWorker()
  const id = ++lastId
  const result = await new Promise<WorkerResult>((resolve) => {
    pendingRequests.set(id, resolve)
    worker!.postMessage({ id, ...task } satisfies WorkerTask, transferList)
  })
  if (result.error !== undefined) throw new Error(result.error)
  return result
}

function startWorker(): Worker {
  const newWorker = new Worker('profile-worker.js', { type: 'module' })
  newWorker.onmessage = ({ data: result }: MessageEvent<WorkerResult>) => {
    pendingRequests.get(result.id)?.(result)
    pendingRequests.delete(result.id)
  }
  // An error event means that the worker script failed to load. The next request starts a new worker.
  newWorker.onerror = () => {
    worker = undefined
    for (const [id, resolve] of pendingRequests) resolve({ id, error: 'failed to start the profile worker' })
    pendingRequests.clear()
  }
  return newWorker
}
