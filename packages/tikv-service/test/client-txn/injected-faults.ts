import { type Clock, type Random, type Region, type Rpc, randomBelow, randomFraction } from '@stratakv/core'
import { regionToMessage } from '@stratakv/proto'
import * as errorpb from '@stratakv/proto/errorpb'
import { type FaultyRpc, faultyRpc, type RpcCallInfo, type RpcFault } from '@stratakv/testkit'

export interface LinkFaultOptions {
  readonly random: Random
  /** Probability that a call fails, from 0 to 1. */
  readonly probability: number
  /** The cluster's current regions. */
  readonly regions: () => readonly Region[]
}

/** Carries the calls of one client to the store. Calls fail at random until `heal`, or until the client crashes. */
export class UnreliableLink {
  readonly rpc: FaultyRpc
  readonly #faultOptions: LinkFaultOptions
  #isDead = false
  #isHealed = false
  /** Number of calls until the client crashes; `undefined` if it never does. */
  #callsToLive: number | undefined
  #onDeath: () => void = () => {}

  constructor(inner: Rpc, deps: { readonly clock: Clock }, faultOptions: LinkFaultOptions) {
    this.#faultOptions = faultOptions
    this.rpc = faultyRpc(inner, deps, {
      fault: (call) => this.#fault(call),
      // Only for transports that send commands in streams: the stream breaks after this many messages.
      breakStreamAfter: () =>
        this.#isHealed || faultOptions.probability === 0 ? undefined : randomBelow(faultOptions.random, 40),
    })
  }

  /** Simulates a client crash: after `callCount` more calls, none of its requests reach the store. */
  dieAfter(callCount: number, onDeath: () => void): void {
    this.#callsToLive = callCount
    this.#onDeath = onDeath
  }

  heal(): void {
    this.#isHealed = true
  }

  #fault(call: RpcCallInfo): RpcFault | undefined {
    if (this.#callsToLive !== undefined && this.#callsToLive-- <= 0 && !this.#isDead) {
      this.#isDead = true
      this.#onDeath()
    }
    if (this.#isDead) return { type: 'lose-request' }
    if (this.#isHealed) return undefined
    const { random, probability, regions } = this.#faultOptions
    if (randomFraction(random) >= probability) {
      // Successful calls have random delays too, so that they can overtake each other.
      return { type: 'delay', requestMs: randomBelow(random, 5), responseMs: randomBelow(random, 5) }
    }
    switch (randomBelow(random, 9)) {
      case 0:
        return { type: 'lose-request' }
      case 1:
      case 2:
        return { type: 'lose-response' }
      case 3:
        return { type: 'arrive-late', delayMs: randomBelow(random, 4000) }
      case 4:
        return { type: 'delay', requestMs: randomBelow(random, 3000), responseMs: randomBelow(random, 3000) }
      default:
        return { type: 'respond', response: { regionError: regionErrorFor(call, random, regions()) } }
    }
  }
}

function regionErrorFor(call: RpcCallInfo, random: Random, regions: readonly Region[]): errorpb.Error {
  const { context } = call.request as { context?: { regionId: number } }
  const regionId = context?.regionId ?? 0
  const region = regions.find(({ id }) => id === regionId)
  const create = errorpb.Error.create
  switch (randomBelow(random, 6)) {
    case 0: {
      const leader = region === undefined ? undefined : { id: region.peers[0]!.id, storeId: region.peers[0]!.storeId }
      const notLeader = errorpb.NotLeader.create({ regionId })
      if (leader !== undefined && randomBelow(random, 2) === 0) {
        notLeader.leader = { ...leader, role: 0, isWitness: false }
      }
      return create({ notLeader })
    }
    case 1:
      return create({ epochNotMatch: errorpb.EpochNotMatch.create() })
    case 2:
      return create({
        epochNotMatch: errorpb.EpochNotMatch.create({
          currentRegions: region === undefined ? [] : [regionToMessage(region)],
        }),
      })
    case 3:
      return create({ serverIsBusy: errorpb.ServerIsBusy.create({ reason: 'scheduler is busy' }) })
    case 4:
      return create({ staleCommand: {} })
    default:
      return create({ regionNotFound: { regionId } })
  }
}
