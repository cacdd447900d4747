import type { Instant, Peer, PeerId } from '@stratakv/core'

interface Sender {
  peer: Peer
  lastSeenAt: Instant
}

/** Tracks which peers have sent messages to a replica, and when. */
export class PeerActivity {
  readonly #senders = new Map<PeerId, Sender>()

  recordMessage(peer: Peer, now: Instant): void {
    const sender = this.#senders.get(peer.id)
    if (sender === undefined) {
      this.#senders.set(peer.id, { peer, lastSeenAt: now })
      return
    }
    sender.peer = peer
    sender.lastSeenAt = now
  }

  get all(): Peer[] {
    return [...this.#senders.values()].map(({ peer }) => peer)
  }

  /** Returns the peer's metadata from its last message. */
  peer(id: PeerId): Peer | undefined {
    return this.#senders.get(id)?.peer
  }

  /** When the peer's last message arrived; `-Infinity` if none has since the store was opened. */
  lastSeen(id: PeerId): Instant {
    return this.#senders.get(id)?.lastSeenAt ?? Number.NEGATIVE_INFINITY
  }
}
