import { type Clock, type Rpc, sleep, systemRandom, type Timestamp } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient, PdUnavailableError } from '@stratakv/grpc/pd-client'

const clientCount = 4

/**
 * Continuously requests timestamps from PD through several clients and checks them. Each must be unique, and greater
 * than every timestamp returned before it was requested.
 */
export class TimestampChecker {
  readonly #clock: Clock
  readonly #clients: readonly { readonly rpc: Rpc; readonly client: PdClient }[]
  readonly #seen = new Set<Timestamp>()
  readonly #faults: string[] = []
  readonly #done: Promise<unknown>
  #greatest: Timestamp = 0n
  #lastResponseAt: number
  #longestGapMs = 0
  #isOver = false

  constructor(endpoints: readonly string[], clock: Clock, pauseMs = 5) {
    this.#clock = clock
    this.#lastResponseAt = clock.now()
    const random = systemRandom()
    this.#clients = Array.from({ length: clientCount }, () => {
      const rpc = grpcRpc({ clock, random })
      return { rpc, client: new PdClient({ rpc, clock, random }, { endpoints }) }
    })
    this.#done = Promise.all(this.#clients.map(({ client }) => this.#request(client, pauseMs)))
  }

  get count(): number {
    return this.#seen.size
  }

  /** Descriptions of the violations found so far. */
  get faults(): readonly string[] {
    return this.#faults
  }

  /** Longest time without a timestamp, ms. */
  get longestGapMs(): number {
    return Math.round(this.#longestGapMs)
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#done
    for (const { client, rpc } of this.#clients) {
      client.close()
      await rpc.close()
    }
  }

  async #request(client: PdClient, pauseMs: number): Promise<void> {
    while (!this.#isOver) {
      const greatestBefore = this.#greatest
      try {
        this.#take(await client.timestamps(1), greatestBefore)
      } catch (error) {
        // Unavailability already shows up as a gap.
        if (!(error instanceof PdUnavailableError)) this.#faults.push(String(error))
      }
      await sleep(this.#clock, pauseMs)
    }
  }

  #take(timestamp: Timestamp, greatestBefore: Timestamp): void {
    const now = this.#clock.now()
    this.#longestGapMs = Math.max(this.#longestGapMs, now - this.#lastResponseAt)
    this.#lastResponseAt = now
    if (timestamp <= greatestBefore) this.#faults.push(`${timestamp} was returned after ${greatestBefore}`)
    if (this.#seen.has(timestamp)) this.#faults.push(`${timestamp} was returned twice`)
    this.#seen.add(timestamp)
    if (timestamp > this.#greatest) this.#greatest = timestamp
  }
}
