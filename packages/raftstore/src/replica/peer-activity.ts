import type { DownPeer, Instant, Peer, PeerId } from '@stratakv/core'

/** The peers that have sent messages to a replica, and when. */
export class PeerActivity {
  readonly #peers = new Map<PeerId, Peer>()
  readonly #lastSeenAt = new Map<PeerId, Instant>()
  readonly #since = new Map<PeerId, Instant>()

  add(peer: Peer, now: Instant): void {
    this.#peers.set(peer.id, peer)
    if (!this.#since.has(peer.id)) this.#since.set(peer.id, now)
    this.#lastSeenAt.set(peer.id, now)
  }

  get all(): Peer[] {
    return [...this.#peers.values()]
  }

  /** The peer as its last message describes it. */
  peer(id: PeerId): Peer | undefined {
    return this.#peers.get(id)
  }

  /** When the peer's last message arrived; `-Infinity` if none has since the store was opened. */
  lastSeen(id: PeerId): Instant {
    return this.#lastSeenAt.get(id) ?? Number.NEGATIVE_INFINITY
  }

  /** Must be called when the connection to the peer's store breaks. */
  onDisconnect(id: PeerId): void {
    this.#since.delete(id)
  }

  /** Since when the peer has been continuously reachable; Infinity if it is unreachable now. */
  since(id: PeerId): Instant {
    return this.#since.get(id) ?? Number.POSITIVE_INFINITY
  }

  /** The `peers` that have sent nothing for `downMs`. Time before `since` does not count. */
  downPeers(peers: readonly Peer[], now: Instant, since: Instant, downMs: number): DownPeer[] {
    return peers.flatMap((peer) => {
      const silentMs = now - Math.max(this.#lastSeenAt.get(peer.id) ?? 0, since)
      return silentMs >= downMs ? [{ peer, downSeconds: Math.floor(silentMs / 1000) }] : []
    })
  }
}
