import type { Clock, Instant } from '@stratakv/core'

/** The subset of a writable stream that {@link ProgressLine} needs. In production it is standard error. */
export interface ProgressOutput {
  readonly isTTY?: boolean
  write(text: string): unknown
}

/**
 * Minimum time between updates, in milliseconds. If the output is not a terminal, each update prints a new line, so
 * updates are less frequent.
 */
const intervalMs = { terminal: 200, nonTerminal: 10_000 } as const

/** Shows the progress of a long operation: as one updating line on a terminal, or as periodic lines elsewhere. */
export class ProgressLine {
  readonly #output: ProgressOutput
  readonly #clock: Clock
  #shownAt: Instant | undefined
  #hasUnterminatedLine = false

  constructor(output: ProgressOutput, clock: Clock) {
    this.#output = output
    this.#clock = clock
  }

  /**
   * Shows `text`, unless the previous update was too recent.
   *
   * @param isFinal if true, skips the throttling and ends the line
   */
  show(text: string, isFinal = false): void {
    const isTerminal = this.#output.isTTY === true
    const now = this.#clock.now()
    const interval = isTerminal ? intervalMs.terminal : intervalMs.nonTerminal
    if (!isFinal && this.#shownAt !== undefined && now - this.#shownAt < interval) return
    // If the output is not a terminal, skip the first update, because it has no progress to report yet.
    const isFirstUpdate = this.#shownAt === undefined
    this.#shownAt = now
    if (isTerminal) {
      this.#output.write(`\r\u001b[K${text}`)
      this.#hasUnterminatedLine = true
      if (isFinal) this.end()
    } else if (isFinal || !isFirstUpdate) {
      this.#output.write(`${text}\n`)
    }
  }

  /** Ends the line on a terminal, so that other output begins on a new one. */
  end(): void {
    if (this.#hasUnterminatedLine) this.#output.write('\n')
    this.#hasUnterminatedLine = false
  }
}
