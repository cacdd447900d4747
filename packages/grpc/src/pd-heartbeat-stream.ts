import {
  type Clock,
  ClosedError,
  type Instant,
  type RegionHeartbeat,
  type RegionId,
  type RegionOperator,
  type Rpc,
  type RpcCallStream,
  type Timer,
} from '@stratakv/core'
import { pdMethods, peerToMessage, regionToMessage } from '@stratakv/proto'
import { operatorFromMessage } from '@stratakv/proto/internal'
import { QueryStats, RegionHeartbeatRequest, type RegionHeartbeatResponse, RequestHeader } from '@stratakv/proto/pdpb'
import type { PdLeader, PdMembers } from './pd-members.ts'

interface OpenStream {
  readonly call: RpcCallStream<RegionHeartbeatRequest, RegionHeartbeatResponse>
  readonly leader: PdLeader
  /** Set while the transport's buffer is full. Settles when it has drained or the stream has ended. */
  backpressure: Promise<void> | undefined
  resolveDrained: () => void
}

export interface PdHeartbeatStreamDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly members: PdMembers
}

/** A store's callbacks for the heartbeat stream. None is called after `close`. */
export interface PdHeartbeatListener {
  /** Receives each operator step from PD. */
  onOperator(operator: RegionOperator): void
  /**
   * The stream was lost and PD has a leader again. It may be a new leader that does not know the region leaders yet.
   */
  onReconnect(): void
}

/** Minimum time between `onReconnect` calls, and between attempts to find the PD leader after the stream is lost. */
const minReconnectDelayMs = 250
const maxReconnectDelayMs = 2000
/** Delay between a heartbeat and the check of the leader that it was sent to. One check covers all earlier heartbeats. */
const confirmDelayMs = 1000

/**
 * Sends region heartbeats over one stream. PD does not acknowledge them, so a heartbeat is complete once it is sent. A
 * frozen or partitioned leader loses heartbeats without closing the stream. Each is therefore kept until the leader has
 * responded to a later request, and is sent again if another leader is found first.
 */
export class PdHeartbeatStream {
  readonly #rpc: Rpc
  readonly #clock: Clock
  readonly #members: PdMembers
  readonly #listener: PdHeartbeatListener | undefined
  readonly #unsubscribe: () => void
  #stream: OpenStream | undefined
  /** The leader of the last stream, which may have ended. */
  #lastLeader: PdLeader | undefined
  /** The last heartbeat of each region, until the leader is confirmed. */
  readonly #unconfirmed = new Map<RegionId, RegionHeartbeat>()
  /** Set until the check that it starts has ended. */
  #confirmTimer: Timer | undefined
  #reconnectTimer: Timer | undefined
  #reconnectDelayMs = minReconnectDelayMs
  #openedAt: Instant = 0
  #isClosed = false

  /** @param listener omitted by callers that only send heartbeats */
  constructor({ rpc, clock, members }: PdHeartbeatStreamDeps, listener?: PdHeartbeatListener) {
    this.#rpc = rpc
    this.#clock = clock
    this.#members = members
    this.#listener = listener
    this.#unsubscribe = members.onLeaderChange((leader) => {
      // Cancel the stream to the old leader. A partitioned or paused leader may keep it open for a long time, and
      // heartbeats sent on it would be silently lost.
      this.#stream?.call.cancel()
      this.#stream = undefined
      if (this.#unconfirmed.size === 0) return
      const stream = this.#open(leader)
      for (const heartbeat of this.#unconfirmed.values()) write(stream, heartbeat)
    })
  }

  /** Resolves when the transport has accepted the heartbeat. @throws RpcStatusError UNAVAILABLE, ClosedError */
  async send(heartbeat: RegionHeartbeat): Promise<void> {
    const leader = await this.#members.leader()
    if (this.#isClosed) throw new ClosedError('PD client')
    const stream = this.#stream ?? this.#open(leader)
    this.#unconfirmed.set(heartbeat.region.id, heartbeat)
    this.#scheduleConfirmation()
    if (stream.backpressure !== undefined) await stream.backpressure
    if (this.#isClosed) throw new ClosedError('PD client')
    write(stream, heartbeat)
  }

  close(): void {
    this.#isClosed = true
    this.#unsubscribe()
    this.#reconnectTimer?.cancel()
    this.#confirmTimer?.cancel()
    this.#stream?.call.cancel()
  }

  #scheduleConfirmation(): void {
    this.#confirmTimer ??= this.#clock.after(confirmDelayMs, async () => {
      const sent = [...this.#unconfirmed]
      if (await this.#members.confirmLeader(this.#lastLeader!).catch(() => false))
        for (const [id, heartbeat] of sent) if (this.#unconfirmed.get(id) === heartbeat) this.#unconfirmed.delete(id)
      this.#confirmTimer = undefined
      if (this.#unconfirmed.size > 0 && !this.#isClosed) this.#scheduleConfirmation()
    })
  }

  #open(leader: PdLeader): OpenStream {
    const call = this.#rpc.stream(leader.address, pdMethods.regionHeartbeat, { skipBackoff: true })
    const stream: OpenStream = { call, leader, backpressure: undefined, resolveDrained: () => {} }
    const onDrain = () => {
      stream.backpressure = undefined
      stream.resolveDrained()
    }
    call.onMessage((message) => {
      // An error response names a region but has no operator. It can be ignored, because newer heartbeats follow
      // anyway.
      const operator = this.#isClosed || message.header?.error !== undefined ? undefined : operatorFromMessage(message)
      if (operator !== undefined) this.#listener?.onOperator(operator)
    })
    call.onDrain(onDrain)
    call.onEnd(() => {
      if (this.#stream === stream) this.#stream = undefined
      this.#members.invalidateLeader(leader)
      onDrain()
      this.#scheduleReconnect()
    })
    this.#stream = stream
    this.#lastLeader = leader
    this.#openedAt = this.#clock.now()
    return stream
  }

  /**
   * Calls the listener's `onReconnect` once PD has a leader again, so that the store can resend its heartbeats.
   * Otherwise PD would not learn the leaders of idle regions until their next periodic heartbeats, and could not send
   * operators to this store until then.
   */
  #scheduleReconnect(): void {
    if (this.#listener === undefined || this.#isClosed || this.#reconnectTimer !== undefined) return
    // Back off if PD keeps closing the stream, for example because the cluster is not bootstrapped.
    const wasStable = this.#clock.now() - this.#openedAt >= maxReconnectDelayMs
    this.#reconnectDelayMs = wasStable ? minReconnectDelayMs : Math.min(maxReconnectDelayMs, this.#reconnectDelayMs * 2)
    this.#reconnectTimer = this.#clock.after(this.#reconnectDelayMs, async () => {
      let hasLeader = true
      try {
        await this.#members.leader()
      } catch {
        // PD has no leader yet. The error is not logged, because failing store heartbeats already report it.
        hasLeader = false
      }
      this.#reconnectTimer = undefined
      if (this.#isClosed) return
      if (hasLeader) this.#listener?.onReconnect()
      else this.#scheduleReconnect()
    })
  }
}

function write(stream: OpenStream, heartbeat: RegionHeartbeat): void {
  if (stream.call.write(toMessage(heartbeat, stream.leader))) return
  stream.backpressure ??= new Promise((resolve) => {
    stream.resolveDrained = resolve
  })
}

function toMessage(heartbeat: RegionHeartbeat, leader: PdLeader): RegionHeartbeatRequest {
  return RegionHeartbeatRequest.create({
    header: RequestHeader.create({ clusterId: leader.clusterId }),
    region: regionToMessage(heartbeat.region),
    leader: peerToMessage(heartbeat.leader),
    term: heartbeat.term,
    bytesWritten: heartbeat.bytesWritten,
    keysWritten: heartbeat.keysWritten,
    bytesRead: heartbeat.bytesRead,
    keysRead: heartbeat.keysRead,
    queryStats: heartbeat.queries && QueryStats.create(heartbeat.queries),
    interval: { startTimestamp: heartbeat.intervalStart ?? 0, endTimestamp: heartbeat.intervalEnd ?? 0 },
    approximateSize: heartbeat.approximateSizeBytes,
    approximateKeys: heartbeat.approximateKeyCount,
    downPeers: (heartbeat.downPeers ?? []).map(({ peer, downSeconds }) => ({ peer: peerToMessage(peer), downSeconds })),
    pendingPeers: (heartbeat.pendingPeers ?? []).map(peerToMessage),
  })
}
