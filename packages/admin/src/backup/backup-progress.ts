import type { Clock, Instant, Timestamp } from '@stratakv/core'

/** The progress of one phase of a backup, verification or restore. */
export interface BackupProgress {
  /**
   * A restore verifies, plans if it needs a confirmation or resumes, restores, and compares. A resumed backup first verifies
   * the files that it has written. An incremental backup captures changes, and so does a full one with raw keys of API V2.
   */
  readonly phase: 'backing up' | 'capturing changes' | 'verifying' | 'planning' | 'restoring' | 'comparing'
  /** Number of pairs processed so far, including those from earlier runs of the same backup. */
  readonly count: number
  /** Total size of the keys and values processed so far. */
  readonly bytes: number
  /** Total size of all keys and values, if known in advance. */
  readonly totalBytes: number | undefined
  readonly isDone: boolean
  /** While changes are captured: the timestamp up to which they are durable. */
  readonly checkpoint?: Timestamp
}

export type ProgressListener = (progress: BackupProgress) => void

const reportIntervalMs = 1000

/** Counts pairs and bytes. Reports them at most once a second, and always at the end. */
export class ProgressMeter {
  readonly #clock: Clock
  readonly #listener: ProgressListener | undefined
  readonly #phase: BackupProgress['phase']
  readonly #totalBytes: number | undefined
  #count = 0
  #bytes = 0
  #reportedAt: Instant

  constructor(
    deps: { readonly clock: Clock; readonly onProgress?: ProgressListener | undefined },
    phase: BackupProgress['phase'],
    totalBytes?: number,
  ) {
    this.#clock = deps.clock
    this.#listener = deps.onProgress
    this.#phase = phase
    this.#totalBytes = totalBytes
    this.#reportedAt = this.#clock.now()
  }

  /** Reports at once, because the first pair may be far away, for example behind thousands of empty regions. */
  start(): void {
    this.#report(false)
  }

  add(count: number, bytes: number): void {
    this.#count += count
    this.#bytes += bytes
    const now = this.#clock.now()
    if (now - this.#reportedAt < reportIntervalMs) return
    this.#reportedAt = now
    this.#report(false)
  }

  finish(): void {
    this.#report(true)
  }

  #report(isDone: boolean): void {
    this.#listener?.({
      phase: this.#phase,
      count: this.#count,
      bytes: this.#bytes,
      totalBytes: this.#totalBytes,
      isDone,
    })
  }
}
