import { compareBytes, type Random, randomFraction } from '@stratakv/core'

/** The lowest and the highest key that one request accessed. */
export class KeySample {
  first: Uint8Array | undefined
  last: Uint8Array | undefined

  touch(key: Uint8Array): void {
    if (this.first === undefined || compareBytes(key, this.first) < 0) this.first = new Uint8Array(key)
    if (this.last === undefined || compareBytes(key, this.last) > 0) this.last = new Uint8Array(key)
  }
}

/** Bounds the memory of a sampler whose region suddenly gets many more requests than expected. */
const maxSampleCount = 20_000

/** Picks a random subset of the requests to one region. */
export class KeySampler {
  readonly samples: KeySample[] = []
  readonly #random: Random
  #meanGap = 1
  #remainingGap = 0

  constructor(random: Random) {
    this.#random = random
  }

  /** Aims at `sampleCount` samples among the next `requestCount` requests. */
  setRate(sampleCount: number, requestCount: number): void {
    this.#meanGap = requestCount / sampleCount
  }

  /** Call once per request. Returns the sample in which to record its keys, if it is picked. */
  nextRequest(): KeySample | undefined {
    if (--this.#remainingGap > 0 || this.samples.length >= maxSampleCount) return undefined
    // A fixed gap could keep hitting the same step of a periodic workload.
    this.#remainingGap += 2 * this.#meanGap * randomFraction(this.#random)
    this.#remainingGap = Math.max(0, this.#remainingGap)
    const sample = new KeySample()
    this.samples.push(sample)
    return sample
  }
}
