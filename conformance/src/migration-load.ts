import { ChildProgram, ProgramFailedError } from './child-program.ts'
import type { ClientProgram } from './client-programs.ts'

/** The API version of the load generator's clients. With `both`, V1 and V2 clients access the same keys. */
export type LoadApiVersion = 'v1' | 'v2' | 'both'

/** The results of one phase of the workload. */
export interface LoadPhase {
  readonly phase: string
  readonly seconds: number
  readonly requests: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
  /** Requests that failed after the client's retries were exhausted. */
  readonly failed: number
  readonly firstFailure: string
  /** Number of reads that did not return the value that was written. */
  readonly mismatches: number
  readonly firstMismatch: string
}

/**
 * Number of concurrent callers, each with one request in flight. With too few, a slow phase falls behind its target
 * rate and latencies keep growing. 64 callers sustain 500 requests per second at latencies of up to 128 ms.
 */
const callerCount = 64

type ReportLine = LoadPhase | { readonly loaded: number } | { readonly checked: number }

export interface MigrationLoadOptions {
  readonly pdAddress: string
  readonly recordCount: number
  readonly opsPerSecond: number
}

/**
 * Controls the client-go program `migration-load`, which reads and writes raw keys at a steady rate and tracks the
 * expected value of every key.
 */
export class MigrationLoad {
  readonly phases: LoadPhase[] = []
  readonly #program: ChildProgram
  readonly #lines: string[] = []
  #hasBegun = false
  /** Reports that arrived before they were awaited. */
  readonly #reports: ReportLine[] = []
  #resolveNextReport: ((line: ReportLine) => void) | undefined

  private constructor({ command, args }: ClientProgram, options: MigrationLoadOptions) {
    const flags = [
      ...['--pd', options.pdAddress, '--records', `${options.recordCount}`],
      ...['--ops-per-second', `${options.opsPerSecond}`, '--callers', `${callerCount}`],
    ]
    this.#program = new ChildProgram(command, [...args, 'migration-load', ...flags], {
      hasStdin: true,
      onLine: (line) => this.#onLine(line),
    })
  }

  /** Starts the program, and resolves when it has written all records through API V1. */
  static async start(program: ClientProgram, options: MigrationLoadOptions): Promise<MigrationLoad> {
    const load = new MigrationLoad(program, options)
    await load.#nextReport('exited before loading the records')
    return load
  }

  /** Ends the current phase and starts the next one. The first call starts the workload. */
  async startPhase(name: string, apiVersion: LoadApiVersion): Promise<void> {
    const isFirst = !this.#hasBegun
    this.#hasBegun = true
    // The program splits each input line at spaces, so the phase name must not contain any.
    this.#program.writeLine(`phase ${name.replaceAll(' ', '-')} ${apiVersion}`)
    if (!isFirst) await this.#collectPhaseReport()
  }

  /**
   * Stops the load and verifies all keys. Resolves to the number of keys checked.
   *
   * @throws ProgramFailedError if a key has an unexpected value
   */
  async end(apiVersion: LoadApiVersion): Promise<number> {
    this.#program.writeLine(`end ${apiVersion}`)
    await this.#collectPhaseReport()
    const line = await this.#nextReport('exited before verifying the keys')
    await this.#program.exited
    return 'checked' in line ? line.checked : 0
  }

  async kill(): Promise<void> {
    this.#program.signal('SIGKILL')
    await this.#program.exited
  }

  async #collectPhaseReport(): Promise<void> {
    const line = await this.#nextReport('exited before reporting the phase results')
    if ('phase' in line) this.phases.push(line)
  }

  #onLine(text: string): void {
    this.#lines.push(text)
    if (!text.startsWith('{')) return
    const line = JSON.parse(text) as ReportLine
    if (this.#resolveNextReport === undefined) this.#reports.push(line)
    else this.#resolveNextReport(line)
    this.#resolveNextReport = undefined
  }

  /** Resolves to the program's next JSON line. Must not be called concurrently. */
  async #nextReport(failureMessage: string): Promise<ReportLine> {
    const rejectOnExit = this.#program.exited.then(() => {
      throw new ProgramFailedError('migration-load', `${failureMessage}: ${this.#lines.slice(-5).join(' | ')}`)
    })
    rejectOnExit.catch(() => {})
    const bufferedReport = this.#reports.shift()
    if (bufferedReport !== undefined) return bufferedReport
    const line = new Promise<ReportLine>((resolve) => {
      this.#resolveNextReport = resolve
    })
    return Promise.race([line, rejectOnExit])
  }
}
