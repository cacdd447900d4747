import type { StoreId, Transport, TransportReceiver } from '@stratakv/core'
import type { PeerMessage, PeerTransport } from '../peer-message.ts'
import { RaftstoreError } from '../raftstore-error.ts'
import { decodePeerMessage, encodePeerMessage } from '../wire/peer-message-codec.ts'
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
    const decodeChecked = (from: StoreId, bytes: Uint8Array): PeerMessage => {
      const message = decodePeerMessage(bytes)
      if (message.from.storeId !== from) {
        throw new RaftstoreError(
          'RAFTSTORE_SENDER_MISMATCH',
          `store ${from} sent a message that claims to be from store ${message.from.storeId}`,
        )
      }
      return message
    }

    const receiver: TransportReceiver = {
      onMessage: (from, bytes) => {
        try {
          store.receive(decodeChecked(from, bytes))
        } catch (error) {
          this.#events.onRejected?.(from, error as Error)
        }
      },
      onSnapshot: async (from, header, chunks) => {
        try {
          await store.receiveSnapshot(decodeChecked(from, header), chunks)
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

  sendSnapshot(message: PeerMessage, chunks: AsyncIterable<Uint8Array>, done: (isAccepted: boolean) => void): void {
    const content = { open: () => chunks }
    this.#transport
      .sendSnapshot(message.to.storeId, message.regionId, encodePeerMessage(message), content)
      .then((outcome) => done(outcome === 'accepted'))
  }
}
