import type { LogToolOptions, LogToolProgress } from './tool-deps.ts'

/** Reports progress over all files. */
export class ToolProgress {
  readonly #options: Pick<LogToolOptions, 'onProgress' | 'signal'>
  readonly #totalBytes: number
  #completedBytes = 0

  constructor(options: Pick<LogToolOptions, 'onProgress' | 'signal'>, totalBytes: number) {
    this.#options = options
    this.#totalBytes = totalBytes
  }

  /** Reports progress within the current file. Throws if the operation was aborted. */
  update(phase: LogToolProgress['phase'], offset: number): void {
    this.#options.signal?.throwIfAborted()
    this.#report(phase, this.#completedBytes + offset)
  }

  fileDone(phase: LogToolProgress['phase'], fileBytes: number): void {
    this.#options.signal?.throwIfAborted()
    this.#completedBytes += fileBytes
    this.#report(phase, this.#completedBytes)
  }

  #report(phase: LogToolProgress['phase'], doneBytes: number): void {
    this.#options.onProgress?.({
      phase,
      doneBytes: Math.min(doneBytes, this.#totalBytes),
      totalBytes: this.#totalBytes,
    })
  }
}
