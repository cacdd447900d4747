// The web worker of the Profiles page, built as profile-worker.js. It decodes and merges profiles off the UI thread.
import {
  analyseProfiles,
  type FileForm,
  type ProfileAnswer,
  type ProfileQuestion,
  profileFile,
} from './profile-analysis.ts'

/** A request from the page. `save` exports the profiles of the last analysis. */
export type WorkerTask =
  | { readonly id: number; readonly question: ProfileQuestion }
  | { readonly id: number; readonly save: FileForm }

export interface WorkerResult {
  readonly id: number
  readonly answer?: ProfileAnswer
  readonly file?: Uint8Array
  readonly error?: string
}

/** The merged profile of the last analysis. */
let last: { readonly kind: ProfileQuestion['kind']; readonly merged: Parameters<typeof profileFile>[0] } | undefined

addEventListener('message', async ({ data: task }: MessageEvent<WorkerTask>) => {
  const { id } = task
  try {
    if ('request' in task) {
      const { answer, merged } = await analyseProfiles(task.question)
      last = { kind: task.question.kind, merged }
      answerWith({ id, answer })
    } else {
      if (last === undefined) throw new Error('there is no profile to save')
      answerWith({ id, file: await profileFile(last.merged, last.kind, task.save) })
    }
  } catch (error) {
    answerWith({ id, error: error instanceof Error ? error.message : String(error) })
  }
})

function answerWith(result: WorkerResult): void {
  postMessage(result)
}
