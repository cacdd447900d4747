import type { DownPeer, LogIndex, Peer, PeerId, Region } from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import type { AsyncReadyNode, Progress } from '@stratakv/raft'
import type { PeerStatus } from '../peer-message.ts'
import { acknowledgesInTime, isSnapshotUseful } from './leader-decisions.ts'
import type { PeerStorage } from './peer-storage.ts'
import type { ReplicaOptions } from './replica-options.ts'

/** The live replica state that {@link FollowerLimits} reads. */
export interface FollowerLimitsContext {
  readonly region: Region
  readonly meta: Peer
  readonly traffic: { readonly bytesWritten: number }
  readonly node: Pick<AsyncReadyNode, 'progress' | 'limitReplication'>
  readonly log: Pick<PeerStorage, 'firstIndex' | 'lastIndex' | 'bytesBetween'>
  downPeers(downMs: number): DownPeer[]
}

export type LeaderTiming = Pick<ReplicaOptions, 'baseTickMs' | 'heartbeatTicks' | 'electionTicks'>

const unlimited = { windowBytes: Number.POSITIVE_INFINITY, allowsSnapshot: true }

/** True if the leader's log no longer has the entries that the follower lacks. */
export function needsSnapshot({ state, next }: Readonly<Progress>, firstIndex: LogIndex): boolean {
  return state === 'snapshot' || next < firstIndex
}

/**
 * The leader's side of flow control for replication. An overloaded follower always gets entries within its window. The
 * rest depends on whether a quorum needs it:
 *
 * - If not, clients are not throttled, and the follower gets a snapshot only if it could keep up afterwards.
 * - If so, it gets a snapshot at once, and writes are admitted only as fast as it acknowledges them.
 */
export class FollowerLimits {
  readonly #replica: FollowerLimitsContext
  readonly #timing: LeaderTiming
  /** The followers that are overloaded or defer snapshots. Usually none, and then nothing is evaluated. */
  readonly #limited = new Map<PeerId, PeerStatus>()
  /** The peers that responded and had the leader's log within reach at the last update, including the leader. */
  #available: ReadonlyMap<PeerId, Readonly<Progress>> | undefined
  /** `bytesWritten` at each tick of the last election timeout, oldest first. Recorded only while a follower is limited. */
  #writtenBytes: number[] = []

  constructor(replica: FollowerLimitsContext, timing: LeaderTiming) {
    this.#replica = replica
    this.#timing = timing
  }

  /** Must be called when the replica's role changes. Raft then forgets the limits too. */
  reset(): void {
    this.#limited.clear()
    this.#available = undefined
    this.#writtenBytes = []
  }

  /** Must be called before Raft steps the response. */
  onResponse(id: PeerId, status: PeerStatus): void {
    if (status.limits !== undefined || status.defersSnapshots) this.#limited.set(id, status)
    else if (this.#limited.delete(id)) this.#replica.node.limitReplication(id, unlimited)
    else if (this.#available === undefined || this.#available.has(id)) return
    this.#update()
  }

  onTick(): void {
    if (this.#limited.size === 0) return
    this.#writtenBytes.push(this.#replica.traffic.bytesWritten)
    if (this.#writtenBytes.length > this.#timing.electionTicks) this.#writtenBytes.shift()
    this.#update()
  }

  isOverloaded(id: PeerId): boolean {
    return this.#limited.get(id)?.limits !== undefined
  }

  /** False if a new write would wait too long for an overloaded follower. */
  get admitsWrite(): boolean {
    if (this.#available === undefined || ![...this.#limited.keys()].some((id) => this.isOverloaded(id))) return true
    const { region, log } = this.#replica
    return formsQuorum(region, ({ id }) => {
      const match = this.#available!.get(id)?.match
      const limits = this.#limited.get(id)?.limits
      if (match === undefined || limits === undefined) return match !== undefined
      return match >= log.firstIndex() - 1 && acknowledgesInTime(limits, log.bytesBetween(match, log.lastIndex()))
    })
  }

  #update(): void {
    const { node, region, log, meta } = this.#replica
    const { progress } = node
    for (const id of this.#limited.keys()) if (!progress.has(id)) this.#limited.delete(id)
    if (this.#limited.size === 0) {
      this.reset()
      return
    }

    const { baseTickMs, heartbeatTicks } = this.#timing
    const down = this.#replica.downPeers(2 * heartbeatTicks * baseTickMs).map(({ peer }) => peer.id)
    const isAvailable = ([id, peer]: [PeerId, Readonly<Progress>]) =>
      id === meta.id || !(down.includes(id) || peer.isReplicationPaused || needsSnapshot(peer, log.firstIndex()))
    const available = new Map([...progress].filter(isAvailable))
    this.#available = available

    const hasQuorum = formsQuorum(region, ({ id }) => available.has(id))
    for (const [id, { limits, defersSnapshots }] of this.#limited)
      node.limitReplication(id, {
        windowBytes: limits?.windowBytes ?? unlimited.windowBytes,
        allowsSnapshot: !defersSnapshots && (!hasQuorum || isSnapshotUseful(limits!, this.#bytesPerSecond)),
      })
  }

  /** The rate at which the region is written; `Infinity` until it has been measured. */
  get #bytesPerSecond(): number {
    const { baseTickMs, electionTicks } = this.#timing
    const { length, 0: oldest } = this.#writtenBytes
    if (length < electionTicks) return Number.POSITIVE_INFINITY
    return (1000 * (this.#replica.traffic.bytesWritten - oldest!)) / ((length - 1) * baseTickMs)
  }
}
