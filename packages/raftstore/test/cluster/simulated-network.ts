import { type Clock, randomBelow, randomFraction, type SeededRandom, type StoreId, sleep } from '@stratakv/core'
import type { LivenessReport, PeerMessage, PeerTransport } from '../../src/peer-message.ts'
import {
  decodePeerMessage,
  decodeStoreMessage,
  encodeLivenessReport,
  encodePeerMessage,
} from '../../src/wire/peer-message-codec.ts'

/** The receiving side of a store. */
export interface NetworkReceiver {
  receive(message: PeerMessage): void
  receiveLiveness(report: LivenessReport): void
  takeSnapshot(message: PeerMessage, chunks: AsyncIterable<Uint8Array>): Promise<void>
}

/** Carries messages between stores. It can be configured to drop, duplicate or corrupt them. */
export class SimulatedNetwork {
  readonly #clock: Clock
  readonly #random: SeededRandom
  readonly #livenessRandom: SeededRandom
  readonly #receivers = new Map<StoreId, NetworkReceiver>()
  readonly #cut = new Set<string>()
  latencyMs = 1
  /** Probabilities that a message is dropped or duplicated. */
  dropRate = 0
  duplicateRate = 0
  /** True for messages that are always lost. */
  isLost: (message: PeerMessage) => boolean = () => false
  /** Does not include liveness reports. */
  sentCount = 0
  snapshotCount = 0
  /** Number of upcoming snapshots to corrupt, by flipping one bit in each chunk. */
  corruptSnapshotCount = 0
  /** The errors of failed snapshot transfers. */
  readonly rejections: Error[] = []

  constructor(clock: Clock, random: SeededRandom) {
    this.#clock = clock
    this.#random = random
    this.#livenessRandom = random.fork('liveness')
  }

  attach(storeId: StoreId, receiver: NetworkReceiver): PeerTransport {
    this.#receivers.set(storeId, receiver)
    return {
      send: (message) => this.#send(storeId, message),
      sendLiveness: (report) => this.#sendLiveness(report),
      sendSnapshot: (message, chunks, done) => {
        this.#sendSnapshot(storeId, message, chunks).then(
          () => done(true),
          (error) => {
            this.rejections.push(error as Error)
            done(false)
          },
        )
      },
    }
  }

  detach(storeId: StoreId): void {
    this.#receivers.delete(storeId)
  }

  /** From now on messages from the stores `from` to the stores `to` are lost, but not those in the other direction. */
  cut(from: readonly StoreId[], to: readonly StoreId[]): void {
    for (const source of from) for (const target of to) this.#cut.add(`${source}>${target}`)
  }

  heal(): void {
    this.#cut.clear()
  }

  #send(from: StoreId, message: PeerMessage): void {
    this.sentCount++
    const to = message.to.storeId
    if (this.#cut.has(`${from}>${to}`) || randomFraction(this.#random) < this.dropRate || this.isLost(message)) return
    // Sent as bytes, so that sender and receiver share no objects.
    const bytes = encodePeerMessage(message)
    const copies = randomFraction(this.#random) < this.duplicateRate ? 2 : 1
    for (let copy = 0; copy < copies; copy++) {
      const delayMs = this.latencyMs * (0.2 + randomBelow(this.#random, 300) / 100)
      this.#clock.after(delayMs, () => {
        if (!this.#cut.has(`${from}>${to}`)) this.#receivers.get(to)?.receive(decodePeerMessage(bytes))
      })
    }
  }

  #sendLiveness(report: LivenessReport): void {
    const link = `${report.from}>${report.to}`
    if (this.#cut.has(link) || randomFraction(this.#livenessRandom) < this.dropRate) return
    const bytes = encodeLivenessReport(report)
    this.#clock.after(this.latencyMs, () => {
      if (!this.#cut.has(link))
        this.#receivers.get(report.to)?.receiveLiveness(decodeStoreMessage(bytes) as LivenessReport)
    })
  }

  async #sendSnapshot(from: StoreId, message: PeerMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.snapshotCount++
    const to = message.to.storeId
    const link = `${from}>${to}`
    const clock = this.#clock
    const [latencyMs, dropRate] = [() => this.latencyMs, () => randomFraction(this.#random) < this.dropRate / 4]
    const isCorrupt = this.corruptSnapshotCount > 0
    if (isCorrupt) this.corruptSnapshotCount--
    const isCut = () => this.#cut.has(link) || this.#receivers.get(to) === undefined || this.isLost(message)
    async function* delayed(): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunks) {
        await sleep(clock, latencyMs())
        if (isCut() || dropRate()) throw new Error('connection lost')
        yield isCorrupt ? chunk.map((byte, at) => (at === chunk.length >> 1 ? byte ^ 1 : byte)) : chunk
      }
    }
    await sleep(clock, this.latencyMs)
    const receiver = this.#receivers.get(to)
    if (receiver === undefined || isCut()) throw new Error('store is unreachable')
    await receiver.takeSnapshot(decodePeerMessage(encodePeerMessage(message)), delayed())
  }
}
