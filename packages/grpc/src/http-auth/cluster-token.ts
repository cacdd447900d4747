import { clusterTokenRecord } from '@stratakv/cluster-records'
import { type Clock, type ClusterRecords, type Instant, type Random, sleep } from '@stratakv/core'

/** Token length in 32-bit words (128 bits). */
const tokenWordCount = 4

/** How long the token is cached. After a rotation, a node that can reach PD accepts the old one this long. */
const cacheTtlMs = 5000

/** How long a request waits for PD before falling back to the cached token. */
const refreshTimeoutMs = 1000

/**
 * Delay before a wrong token is rejected, which limits a connection to one guess per second. Valid tokens are not
 * delayed.
 */
const rejectDelayMs = 1000

function generateToken(random: Random): string {
  return Array.from({ length: tokenWordCount }, () => random.uint32().toString(16).padStart(8, '0')).join('')
}

/**
 * Returns the cluster token, creating it on first use or if it is malformed. Storing it in PD grants no extra access,
 * because a client that can read the record can also read all data.
 * @param random must be the system RNG, because seeded generators are predictable
 */
export async function readToken(records: ClusterRecords, random: Random): Promise<string> {
  for (;;) {
    const found = await clusterTokenRecord.readRaw(records)
    const token = found && clusterTokenRecord.tryDecode(found.text)
    if (token !== undefined) return token
    // If another node wins the race, the next iteration reads its token.
    await clusterTokenRecord.replace(records, found?.revision ?? 0, generateToken(random))
  }
}

/** Rotates the cluster token. This invalidates the old token and the session cookies issued for it. */
export async function rotateToken(records: ClusterRecords, random: Random): Promise<string> {
  const newToken = generateToken(random)
  await clusterTokenRecord.write(records, newToken)
  return newToken
}

export interface ClusterTokenDeps {
  /** Stores the token for all nodes. */
  readonly records: ClusterRecords
  readonly clock: Clock
  /** Must be the system RNG, because seeded generators are predictable. */
  readonly random: Random
}

/**
 * Verifies tokens. All nodes share one token, stored in PD, so a browser session is valid on every node and nodes can
 * call each other.
 */
export class ClusterToken {
  readonly #deps: ClusterTokenDeps
  readonly #configuredToken: string
  #cached: string | undefined
  /** When the last read of the record started, whether or not it succeeded. */
  #lastReadAt: Instant = 0
  #pendingRead: Promise<string> | undefined

  /** @param configuredToken an additional token from the config that this node accepts; empty if there is none */
  constructor(deps: ClusterTokenDeps, configuredToken: string) {
    this.#deps = deps
    this.#configuredToken = configuredToken
  }

  /** Returns the cluster token, cached for a few seconds. @throws if it has never been read and PD is unreachable */
  async current(): Promise<string> {
    if (this.#cached === undefined) return this.#read()
    const { clock } = this.#deps
    if (clock.now() - this.#lastReadAt >= cacheTtlMs) {
      await new Promise<void>((resolve) => {
        const timeout = clock.after(refreshTimeoutMs, resolve)
        const done = () => {
          timeout.cancel()
          resolve()
        }
        this.#read().then(done, done)
      })
    }
    return this.#cached
  }

  /**
   * Returns the configured token or the cluster token, whichever satisfies `matches`. If neither does, returns
   * `undefined` after a one-second delay.
   *
   * @throws if the token has never been read and PD is unreachable
   */
  async find(matches: (token: string) => boolean): Promise<string | undefined> {
    if (this.#configuredToken !== '' && matches(this.#configuredToken)) return this.#configuredToken
    const cached = await this.current()
    if (matches(cached)) return cached
    await sleep(this.#deps.clock, rejectDelayMs)
    // The token may have just been rotated.
    const newest = await this.#read().catch(() => cached)
    return matches(newest) ? newest : undefined
  }

  #read(): Promise<string> {
    if (this.#pendingRead !== undefined) return this.#pendingRead
    const { records, clock, random } = this.#deps
    this.#lastReadAt = clock.now()
    const read = async () => {
      try {
        this.#cached = await readToken(records, random)
        return this.#cached
      } finally {
        this.#pendingRead = undefined
      }
    }
    this.#pendingRead = read()
    return this.#pendingRead
  }
}
