import type { DownPeer, Instant, Peer, PeerId } from '@stratakv/core'

/** Tracks which peers have sent messages to a replica, and when. */
export class PeerActivity {
  readonly #peers = new Map<PeerId, Peer>()
  readonly #lastSeenAt = new Map<PeerId, Instant>()
  readonly #reachableSince = new Map<PeerId, Instant>()

  recordMessage(peer: Peer, now: Instant): void {
    this.#peers.set(peer.id, peer)
    if (!this.#reachableSince.has(peer.id)) this.#reachableSince.set(peer.id, now)
    this.#lastSeenAt.set(peer.id, now)
  }

  get all(): Peer[] {
    return [...this.#peers.values()]
  }

  /** Returns the peer's metadata from its last message. */
  peer(id: PeerId): Peer | undefined {
    return this.#peers.get(id)
  }

  /** When the peer's last message arrived; `-Infinity` if none has since the store was opened. */
  lastSeen(id: PeerId): Instant {
    return this.#lastSeenAt.get(id) ?? Number.NEGATIVE_INFINITY
  }

  /** Must be called when the connection to the peer's store breaks. */
  onDisconnect(id: PeerId): void {
    this.#reachableSince.delete(id)
  }

  /** The time since which the peer has been continuously reachable; Infinity if it is unreachable now. */
  reachableSince(id: PeerId): Instant {
    return this.#reachableSince.get(id) ?? Number.POSITIVE_INFINITY
  }

  /**
   * Returns the `peers` that have sent no message for `downMs`. Inactivity is measured from `since` at the earliest.
   */
  downPeers(peers: readonly Peer[], now: Instant, since: Instant, downMs: number): DownPeer[] {
    return peers.flatMap((peer) => {
      const inactiveMs = now - Math.max(this.#lastSeenAt.get(peer.id) ?? 0, since)
      return inactiveMs >= downMs ? [{ peer, downSeconds: Math.floor(inactiveMs / 1000) }] : []
    })
  }
}
