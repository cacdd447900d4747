import { type ChannelSecurityOptions, type Clock, type Rpc, sleep, systemRandom, type Timestamp } from '@stratakv/core'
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
  readonly #violations: string[] = []
  readonly #done: Promise<unknown>
  #maxTimestamp: Timestamp = 0n
  #lastResponseAt: number
  #longestGapMs = 0
  #isStopped = false

  constructor(endpoints: readonly string[], clock: Clock, pauseMs = 5, security?: ChannelSecurityOptions) {
    this.#clock = clock
    this.#lastResponseAt = clock.now()
    const random = systemRandom()
    this.#clients = Array.from({ length: clientCount }, () => {
      const rpc = grpcRpc({ clock, random }, security && { security })
      return { rpc, client: new PdClient({ rpc, clock, random }, { endpoints }) }
    })
    this.#done = Promise.all(this.#clients.map(({ client }) => this.#runRequestLoop(client, pauseMs)))
  }

  get count(): number {
    return this.#seen.size
  }

  /** Descriptions of the violations found so far. */
  get violations(): readonly string[] {
    return this.#violations
  }

  /** Longest interval in which no client received a timestamp, in milliseconds. */
  get longestGapMs(): number {
    return Math.round(this.#longestGapMs)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#done
    for (const { client, rpc } of this.#clients) {
      client.close()
      await rpc.close()
    }
  }

  async #runRequestLoop(client: PdClient, pauseMs: number): Promise<void> {
    while (!this.#isStopped) {
      const maxBeforeRequest = this.#maxTimestamp
      try {
        this.#record(await client.timestamps(1), maxBeforeRequest)
      } catch (error) {
        // Unavailability already shows up as a gap.
        if (!(error instanceof PdUnavailableError)) this.#violations.push(String(error))
      }
      await sleep(this.#clock, pauseMs)
    }
  }

  #record(timestamp: Timestamp, maxBeforeRequest: Timestamp): void {
    const now = this.#clock.now()
    this.#longestGapMs = Math.max(this.#longestGapMs, now - this.#lastResponseAt)
    this.#lastResponseAt = now
    if (timestamp <= maxBeforeRequest) this.#violations.push(`${timestamp} was returned after ${maxBeforeRequest}`)
    if (this.#seen.has(timestamp)) this.#violations.push(`timestamp ${timestamp} was returned twice`)
    this.#seen.add(timestamp)
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
  }
}
