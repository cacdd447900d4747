import { type Clock, type FileSystem, type StoreStats, StrataError } from '@stratakv/core'
import { replaceFile } from './marker.ts'

const fileName = 'RUNS'
const windowMs = 3_600_000
const maxRunCount = 100

/** A run whose end is not `stopped` has crashed, was killed or has failed, unless it is the current one. */
interface Run {
  readonly startedAtMs: number
  readonly isStopped: boolean
}

/**
 * Remembers a node's latest runs, so that its heartbeats can say how often it restarts. PD cannot count that itself: it may
 * restart together with the node. A file that cannot be read or written is ignored, because a node must start without it.
 */
export class RunHistory {
  readonly #fs: FileSystem
  readonly #directory: string
  readonly #clock: Clock
  /** Oldest first. The last one is the current run. */
  #runs: readonly Run[] = []

  private constructor(fs: FileSystem, directory: string, clock: Clock) {
    this.#fs = fs
    this.#directory = directory
    this.#clock = clock
  }

  /** Reads the earlier runs, and writes nothing. */
  static async open(fs: FileSystem, directory: string, clock: Clock): Promise<RunHistory> {
    const history = new RunHistory(fs, directory, clock)
    const earlier = await history.#read().catch(ignoreFileError)
    history.#runs = [...(earlier ?? []).slice(1 - maxRunCount), { startedAtMs: clock.unixMs(), isStopped: false }]
    return history
  }

  /** The restarts within the last hour. */
  get stats(): Pick<StoreStats, 'restartCount' | 'crashCount'> {
    const sinceMs = this.#clock.unixMs() - windowMs
    const ended = this.#runs.filter((_, index) => (this.#runs[index + 1]?.startedAtMs ?? 0) > sinceMs)
    if (ended.length === 0) return {}
    return { restartCount: ended.length, crashCount: ended.filter(({ isStopped }) => !isStopped).length }
  }

  markStarted(): Promise<void> {
    return this.#save(this.#runs)
  }

  /** Records that the current run ends on request. */
  markStopped(): Promise<void> {
    return this.#save(this.#runs.with(-1, { ...this.#runs.at(-1)!, isStopped: true }))
  }

  async #save(runs: readonly Run[]): Promise<void> {
    this.#runs = runs
    const lines = runs.map(({ startedAtMs, isStopped }) => `${Math.floor(startedAtMs)}${isStopped ? ' stopped' : ''}\n`)
    await replaceFile(this.#fs, this.#directory, fileName, lines.join('')).catch(ignoreFileError)
  }

  async #read(): Promise<Run[]> {
    const file = await this.#fs.open(`${this.#directory}/${fileName}`, 'read')
    try {
      const bytes = new Uint8Array(32 * maxRunCount)
      const text = new TextDecoder().decode(bytes.subarray(0, await file.readAt(bytes, 0)))
      return [...text.matchAll(/^(\d{1,15})( stopped)?$/gm)].map(([, startedAtMs, stopped]) => ({
        startedAtMs: Number(startedAtMs),
        isStopped: stopped !== undefined,
      }))
    } finally {
      await file.close()
    }
  }
}

function ignoreFileError(error: unknown): undefined {
  if (!(error instanceof StrataError)) throw error
}
