import { stat } from 'node:fs/promises'
import { type Clock, sleep } from '@stratakv/core'

const pollIntervalMs = 20

/**
 * Measures unavailability: polls the writer's journal of acknowledged writes, and records the longest time without a
 * new entry.
 */
export class WriteGapMonitor {
  readonly #journal: string
  readonly #clock: Clock
  #isStopped = false
  #longestMs = 0
  readonly #done: Promise<void>

  constructor(journal: string, clock: Clock) {
    this.#journal = journal
    this.#clock = clock
    this.#done = this.#watch()
  }

  /** @returns the longest gap since the last call, in milliseconds */
  takeLongestMs(): number {
    const longestMs = Math.round(this.#longestMs)
    this.#longestMs = 0
    return longestMs
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#done
  }

  async #watch(): Promise<void> {
    let [size, lastGrowthAt] = [await sizeOf(this.#journal), this.#clock.now()]
    while (!this.#isStopped) {
      await sleep(this.#clock, pollIntervalMs)
      const now = this.#clock.now()
      this.#longestMs = Math.max(this.#longestMs, now - lastGrowthAt)
      const newSize = await sizeOf(this.#journal)
      if (newSize !== size) lastGrowthAt = now
      size = newSize
    }
  }
}

/** Resolves when the journal contains the first acknowledged write. */
export async function waitForFirstAck(journal: string, clock: Clock): Promise<void> {
  while ((await sizeOf(journal)) === 0) await sleep(clock, pollIntervalMs)
}

async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(() => undefined))?.size ?? 0
}
