import { type Clock, type ClusterRecords, checkArgument, type Instant, is, type Random, sleep } from '@stratakv/core'

/** The token of the cluster. Whoever can read this record can read all data as well: both come from the same port. */
const recordName = 'stratakv/dashboard-token'

/** 128 bits, so that nobody guesses it. */
const tokenWordCount = 4

/** A token that was replaced by a new one opens a node for this time at most. */
const freshMs = 5000

/** While no placement driver answers, requests wait this long at most. Then the last known token counts. */
const maxAnswerMs = 1000

/** A wrong token is answered after this time, so that a connection can try only one a second. Right ones never wait for it. */
const wrongMs = 1000

function drawToken(random: Random): string {
  return Array.from({ length: tokenWordCount }, () => random.uint32().toString(16).padStart(8, '0')).join('')
}

/** The token of the cluster. The first one who asks makes it. @param random must be the system's: others can be predicted */
export async function readToken(records: ClusterRecords, random: Random): Promise<string> {
  checkArgument('records', records, is.implementing('ClusterRecords', 'read', 'replace'))
  checkArgument('random', random, is.random)
  for (;;) {
    const found = (await records.read(recordName)).find(({ name }) => name === recordName)
    if (found !== undefined) return found.text
    // If somebody else was faster, take what they have written.
    await records.replace(recordName, 0, drawToken(random))
  }
}

/** Makes a new token. The old one opens nothing any more, nor do the cookies that browsers got for it. */
export async function replaceToken(records: ClusterRecords, random: Random): Promise<string> {
  checkArgument('records', records, is.implementing('ClusterRecords', 'read', 'replace'))
  checkArgument('random', random, is.random)
  const next = drawToken(random)
  for (;;) {
    const found = (await records.read(recordName)).find(({ name }) => name === recordName)
    // The answer to an earlier attempt may have been lost.
    if (found?.text === next || (await records.replace(recordName, found?.revision ?? 0, next))) return next
  }
}

export interface ClusterTokenDeps {
  /** Where the token is kept for all nodes. */
  readonly records: ClusterRecords
  readonly clock: Clock
  /** Must be the system's: others can be predicted. */
  readonly random: Random
}

/**
 * Tells the right token from wrong ones. All nodes of a cluster have the same, which the placement driver keeps. So a browser that has signed
 * in at one node can use the others, and nodes can ask each other.
 */
export class ClusterToken {
  readonly #deps: ClusterTokenDeps
  readonly #ownToken: string
  #known: string | undefined
  /** When the record was last asked for, whether somebody answered or not. */
  #askedAt: Instant = 0
  #reading: Promise<string> | undefined

  /** @param ownToken a token from the configuration, which opens this node too. Empty: none */
  constructor(deps: ClusterTokenDeps, ownToken: string) {
    this.#deps = deps
    this.#ownToken = ownToken
  }

  /** The token of the cluster, at most some seconds old. @throws when no placement driver has ever answered */
  async current(): Promise<string> {
    if (this.#known === undefined) return this.#read()
    const { clock } = this.#deps
    if (clock.now() - this.#askedAt >= freshMs) {
      await new Promise<void>((resolve) => {
        const late = clock.after(maxAnswerMs, resolve)
        const done = () => {
          late.cancel()
          resolve()
        }
        this.#read().then(done, done)
      })
    }
    return this.#known
  }

  /**
   * The token for which `fits` is true. `undefined`: there is none, which takes a second to say.
   *
   * @throws when no placement driver has ever answered, so that nobody can tell
   */
  async find(fits: (token: string) => boolean): Promise<string | undefined> {
    if (this.#ownToken !== '' && fits(this.#ownToken)) return this.#ownToken
    const known = await this.current()
    if (fits(known)) return known
    await sleep(this.#deps.clock, wrongMs)
    // It may be a token that was made a moment ago.
    const newest = await this.#read().catch(() => known)
    return fits(newest) ? newest : undefined
  }

  #read(): Promise<string> {
    if (this.#reading !== undefined) return this.#reading
    const { records, clock, random } = this.#deps
    this.#askedAt = clock.now()
    const read = async () => {
      try {
        this.#known = await readToken(records, random)
        return this.#known
      } finally {
        this.#reading = undefined
      }
    }
    this.#reading = read()
    return this.#reading
  }
}
