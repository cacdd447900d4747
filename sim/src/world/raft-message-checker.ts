import type { Checksum, StoreId } from '@stratakv/core'
import { MessageType } from '@stratakv/proto/eraftpb'
import { RaftMessage } from '@stratakv/proto/raft-serverpb'

/** Message types that only a leader sends. */
const leaderOnlyTypes: ReadonlySet<MessageType> = new Set([
  MessageType.MsgAppend,
  MessageType.MsgHeartbeat,
  MessageType.MsgSnapshot,
  MessageType.MsgTimeoutNow,
])

/**
 * Checks two of Raft's safety properties on the messages between stores: a term has at most one leader (election
 * safety), and an index and a term identify one entry (log matching; Ongaro and Ousterhout, "In Search of an
 * Understandable Consensus Algorithm", figure 3).
 */
export class RaftMessageChecker {
  readonly #checksum: Checksum
  readonly #leaders = new Map<string, number>()
  readonly #entries = new Map<string, number>()
  /** A digest of all messages, in order. Two runs of the same seed produce the same digest. */
  digest = 0
  transferCount = 0
  readonly violations: string[] = []
  /** Called when a leader tells the peer on the store `to` to take over. */
  onLeaderTransfer = (_regionId: number, _to: StoreId) => {}

  /** Called with the first message of each leader. */
  onElected = (_regionId: number, _term: number) => {}

  constructor(checksum: Checksum) {
    this.#checksum = checksum
  }

  observe(from: StoreId, to: StoreId, bytes: Uint8Array): void {
    this.digest = this.#checksum.crc32c(bytes, (this.digest + from * 31 + to) >>> 0)
    const { regionId, fromPeer, message, isTombstone, extraMsg, liveness } = RaftMessage.decode(bytes)
    // Tombstone messages, ExtraMessages and liveness reports carry a placeholder Raft message.
    if (message === undefined || fromPeer === undefined || isTombstone || (extraMsg ?? liveness) !== undefined) return
    if (!leaderOnlyTypes.has(message.msgType)) return
    if (message.msgType === MessageType.MsgTimeoutNow) {
      this.transferCount++
      this.onLeaderTransfer(regionId, to)
    }
    const termKey = `${regionId}/${message.term}`
    const leader = this.#leaders.get(termKey)
    if (leader === undefined) {
      this.#leaders.set(termKey, Number(fromPeer.id))
      this.onElected(regionId, message.term)
    } else if (leader !== Number(fromPeer.id)) {
      this.violations.push(
        `region ${regionId} has two leaders in term ${message.term}: peers ${leader} and ${fromPeer.id}`,
      )
    }
    for (const entry of message.entries) {
      const entryKey = `${regionId}/${entry.term}/${entry.index}`
      const entryChecksum = this.#checksum.crc32c(entry.data, entry.entryType)
      const seen = this.#entries.get(entryKey)
      if (seen === undefined) this.#entries.set(entryKey, entryChecksum)
      else if (seen !== entryChecksum) {
        this.violations.push(`region ${regionId} has conflicting entries at index ${entry.index} of term ${entry.term}`)
      }
    }
  }
}
