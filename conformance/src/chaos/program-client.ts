/*
 * The protocol of the `operations` command of the Go, Rust and Java programs. A program prints `ready`, and then runs the
 * requests on its standard input concurrently. Requests and responses are lines of fields that are separated by tabs.
 *
 *   ID get KEY                      ID ok VALUE
 *   ID cas KEY PREVIOUS VALUE       ID ok true|false
 *   ID append LOCK_MODE COMMIT_MODE PADDING WRITE_COUNT KEY...
 *                                   ID ok START_TS COMMIT_TS LIST...
 *
 * `get` and `cas` use raw keys. `append` is a transaction that reads the lists of all keys, and appends its ID to the
 * first WRITE_COUNT of them, followed by PADDING spaces. An empty field stands for a missing key. After an error, the
 * response is `ID failed MESSAGE` if the request had no effect, and otherwise `ID unknown MESSAGE`.
 */
import type { Clock } from '@stratakv/core'
import { ChildProgram, ProgramFailedError } from '../child-program.ts'
import type { ClientProgram } from '../client-programs.ts'
import { withTimeout } from '../poll.ts'
import { LogTail, maxStartMs } from '../process-startup.ts'

export interface ProgramResponse {
  readonly outcome: 'ok' | 'failed' | 'unknown'
  readonly results: readonly string[]
}

export interface ProgramClientDeps {
  readonly clock: Clock
  /** Gets all output except successful responses. */
  readonly log: (line: string) => void
  /** Called if the program exits before `close`. */
  readonly fail: (error: Error) => void
}

/** Sends requests to a client program. They have no timeout, so that a client that hangs stays visible. */
export class ProgramClient {
  readonly #program: ChildProgram
  readonly #ready: Promise<void>
  readonly #clock: Clock
  readonly #pending = new Map<string, (response: ProgramResponse) => void>()
  #isClosed = false

  constructor({ command, args }: ClientProgram, { clock, log, fail }: ProgramClientDeps) {
    this.#clock = clock
    let onReady = () => {}
    this.#ready = new Promise((resolve) => {
      onReady = resolve
    })
    const output = new LogTail()
    const onLine = (line: string) => {
      if (line === 'ready') onReady()
      const [id = '', outcome, ...results] = line.split('\t')
      if (outcome !== 'ok') log(line.slice(0, 1000))
      if (outcome !== 'ok' && outcome !== 'failed' && outcome !== 'unknown') return output.append(line)
      this.#pending.get(id)?.({ outcome, results })
      this.#pending.delete(id)
    }
    this.#program = new ChildProgram(command, args, { hasStdin: true, hasOwnSession: true, onLine })
    this.#program.exited.then(({ code, signal }) => {
      if (this.#isClosed) return
      fail(new ProgramFailedError(command, `exited unexpectedly (${signal ?? code})\n${output.text}`))
    }, fail)
  }

  waitUntilReady(): Promise<void> {
    return withTimeout(this.#clock, maxStartMs, 'a client did not connect', this.#ready)
  }

  /** @param id differs from those of all requests in flight */
  request(id: string, ...fields: readonly (string | number)[]): Promise<ProgramResponse> {
    this.#program.writeLine([id, ...fields].join('\t'))
    return new Promise((resolve) => this.#pending.set(id, resolve))
  }

  /** Kills the program. The outcome of the requests in flight is unknown. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#program.stop('SIGKILL', maxStartMs)
    for (const resolve of this.#pending.values()) resolve({ outcome: 'unknown', results: [] })
    this.#pending.clear()
  }
}
