import { type Clock, randomBelow, randomFraction, type SeededRandom } from '@stratakv/core'

/** A machine on the network: `store-1`, `client-2`, `pd`. */
export type Host = string

/** The current behavior of the network. */
export interface NetworkBehavior {
  /** Mean one-way latency. */
  latencyMs: number
  /** Probability that a message is dropped, from 0 to 1. */
  dropRate: number
  duplicateRate: number
  /** Probability that a message takes a hundred times as long, so that later ones overtake it. */
  stragglerRate: number
}

/** Fault injection hooks for individual RPCs, called with the gRPC method path. `Network.heal` does not reset them. */
export interface RpcFaults {
  /** Extra delay of a response on a stream. */
  streamDelayMs?: ((path: string, from: Host, to: Host) => number) | undefined
  /** Extra delay of a unary request before it reaches the server. The caller keeps waiting for the response. */
  requestDelayMs?: ((path: string) => number) | undefined
  /**
   * If this returns delays, the caller sees a connection reset, but the server still receives a copy of the request
   * after each delay.
   */
  duplicateDelaysMs?: ((path: string) => readonly number[] | undefined) | undefined
}

/** Decides whether and when each message is delivered, regardless of its content. */
export class Network {
  readonly clock: Clock
  readonly #random: SeededRandom
  readonly #blockedLinks = new Set<string>()
  readonly behavior: NetworkBehavior = { latencyMs: 0.5, dropRate: 0, duplicateRate: 0, stragglerRate: 0 }
  readonly rpcFaults: RpcFaults = {}
  sentCount = 0

  constructor(clock: Clock, random: SeededRandom) {
    this.clock = clock
    this.#random = random
  }

  /** Drops all messages from `from` to `to`, in that direction only. */
  block(from: readonly Host[], to: readonly Host[]): void {
    for (const source of from) for (const target of to) this.#blockedLinks.add(`${source}>${target}`)
  }

  /** Drops all messages between the two sides. */
  partition(side: readonly Host[], other: readonly Host[]): void {
    this.block(side, other)
    this.block(other, side)
  }

  heal(): void {
    this.#blockedLinks.clear()
    Object.assign(this.behavior, { latencyMs: 0.5, dropRate: 0, duplicateRate: 0, stragglerRate: 0 })
  }

  isBlocked(from: Host, to: Host): boolean {
    return this.#blockedLinks.size > 0 && this.#blockedLinks.has(`${from}>${to}`)
  }

  /** Returns the delivery delays of one message: none if it is dropped, two if it is duplicated, otherwise one. */
  sampleDeliveryDelays(from: Host, to: Host): number[] {
    this.sentCount++
    if (this.isBlocked(from, to) || randomFraction(this.#random) < this.behavior.dropRate) return []
    return randomFraction(this.#random) < this.behavior.duplicateRate
      ? [this.sampleLatencyMs(), this.sampleLatencyMs()]
      : [this.sampleLatencyMs()]
  }

  /** Samples the latency of one message. */
  sampleLatencyMs(): number {
    const factor = randomFraction(this.#random) < this.behavior.stragglerRate ? 100 : 1
    return this.behavior.latencyMs * factor * (0.2 + randomBelow(this.#random, 160) / 100)
  }
}
