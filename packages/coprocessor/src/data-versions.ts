import type { Random } from '@stratakv/core'
import type { Interceptors } from '@stratakv/server'

/** With any applied index added, a base stays a safe integer. */
const baseHighBits = 20

/**
 * The versions by which TiDB's coprocessor cache recognizes unchanged data. TiDB keeps a result with its version, and uses it
 * at a later timestamp if the store still has that version.
 *
 * A version is the region's applied index, as in TiKV, plus a random base. UnsafeDestroyRange bypasses Raft, and unsafe recovery
 * can move the index back, so the base changes with each such deletion and each start. Another store's versions never match.
 */
export class DataVersions {
  /** Read it before the snapshot is taken. */
  base: number
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
    this.base = this.#nextBase()
  }

  /** The base changes twice, so that a result from the middle of the deletion does not outlive it. */
  readonly destroyRange: NonNullable<Interceptors['destroyRange']> = (next) => async (cf, start, end) => {
    this.base = this.#nextBase()
    try {
      await next(cf, start, end)
    } finally {
      this.base = this.#nextBase()
    }
  }

  #nextBase(): number {
    return (this.#random.uint32() >>> (32 - baseHighBits)) * 2 ** 32 + this.#random.uint32()
  }
}
