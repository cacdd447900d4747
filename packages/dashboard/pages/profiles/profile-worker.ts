// The web worker of the Profiles page, built as profile-worker.js. It decodes and merges profiles off the UI thread.
import {
  type AnalysisRequest,
  analyzeProfiles,
  type ExportFormat,
  exportProfile,
  type ProfileReport,
} from './profile-analysis.ts'

/** A request from the page. `save` exports the profiles of the last analysis. */
export type WorkerTask =
  { readonly id: number; readonly request: AnalysisRequest } | { readonly id: number; readonly save: ExportFormat }

export interface WorkerResult {
  readonly id: number
  readonly report?: ProfileReport
  readonly file?: Uint8Array
  readonly error?: string
}

/** The merged profile of the last analysis. */
let lastAnalysis:
  | { readonly kind: AnalysisRequest['kind']; readonly merged: Parameters<typeof exportProfile>[0] }
  | undefined

addEventListener('message', async ({ data: task }: MessageEvent<WorkerTask>) => {
  const { id } = task
  try {
    if ('request' in task) {
      const { report, merged } = await analyzeProfiles(task.request)
      lastAnalysis = { kind: task.request.kind, merged }
      respond({ id, report })
    } else {
      if (lastAnalysis === undefined) throw new Error('there is no profile to save')
      respond({ id, file: await exportProfile(lastAnalysis.merged, lastAnalysis.kind, task.save) })
    }
  } catch (error) {
    respond({ id, error: error instanceof Error ? error.message : String(error) })
  }
})

function respond(result: WorkerResult): void {
  postMessage(result)
}
