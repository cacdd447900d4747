import type { StoreId, Transport, TransportReceiver } from '@stratakv/core'
import type { LivenessReport, PeerMessage, PeerTransport } from '../peer-message.ts'
import { RaftstoreError } from '../raftstore-error.ts'
import {
  decodePeerMessage,
  decodeStoreMessage,
  encodeLivenessReport,
  encodePeerMessage,
  livenessRegionId,
} from '../wire/peer-message-codec.ts'
import type { RaftStore } from './raft-store.ts'

export interface StoreTransportEvents {
  /**
   * Called when a message or snapshot from the store `from` is rejected. The sender is notified only of a rejected
   * snapshot; Raft retransmits other messages.
   */
  readonly onRejected?: (from: StoreId, error: Error) => void
}

/**
 * Sends and receives the messages of a store's replicas, as bytes over any {@link Transport}. The caller closes the
 * transport.
 *
 * @example
 * const messages = new StoreTransport(transport)
 * const store = await RaftStore.open({ ...deps, transport: messages }, options)
 * messages.deliverTo(store)
 */
export class StoreTransport implements PeerTransport {
  readonly #transport: Transport
  readonly #events: StoreTransportEvents

  constructor(transport: Transport, events: StoreTransportEvents = {}) {
    this.#transport = transport
    this.#events = events
  }

  /** Starts the transport and delivers incoming messages to `store`. */
  deliverTo(store: RaftStore): void {
    const receiver: TransportReceiver = {
      onMessage: (from, bytes) => {
        try {
          const message = checkSender(from, decodeStoreMessage(bytes))
          if ('state' in message) store.receiveLiveness(message)
          else store.receive(message)
        } catch (error) {
          this.#events.onRejected?.(from, error as Error)
        }
      },
      onSnapshot: async (from, header, chunks) => {
        try {
          await store.receiveSnapshot(checkSender(from, decodePeerMessage(header)), chunks)
        } catch (error) {
          this.#events.onRejected?.(from, error as Error)
          throw error
        }
      },
      onUnreachable: (storeId) => store.reportUnreachable(storeId),
    }
    this.#transport.start(receiver)
  }

  send(message: PeerMessage): void {
    this.#transport.send(message.to.storeId, message.regionId, encodePeerMessage(message))
  }

  sendLiveness(report: LivenessReport): void {
    this.#transport.send(report.to, livenessRegionId, encodeLivenessReport(report))
  }

  sendSnapshot(message: PeerMessage, chunks: AsyncIterable<Uint8Array>, done: (isAccepted: boolean) => void): void {
    const content = { open: () => chunks }
    this.#transport
      .sendSnapshot(message.to.storeId, message.regionId, encodePeerMessage(message), content)
      .then((outcome) => done(outcome === 'accepted'))
  }
}

function checkSender<M extends PeerMessage | LivenessReport>(from: StoreId, message: M): M {
  const claimed = typeof message.from === 'number' ? message.from : message.from.storeId
  if (claimed === from) return message
  throw new RaftstoreError(
    'RAFTSTORE_SENDER_MISMATCH',
    `store ${from} sent a message that claims to be from store ${claimed}`,
  )
}
