import {
  type Clock,
  ClosedError,
  type Instant,
  type RegionHeartbeat,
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

/**
 * Sends region heartbeats over one stream. PD does not acknowledge them, so a heartbeat is complete once it is sent. A
 * heartbeat that is lost with its stream is superseded by the region's next one.
 */
export class PdHeartbeatStream {
  readonly #rpc: Rpc
  readonly #clock: Clock
  readonly #members: PdMembers
  readonly #listener: PdHeartbeatListener | undefined
  readonly #unsubscribe: () => void
  #stream: OpenStream | undefined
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
      if (this.#stream !== undefined && this.#stream.leader !== leader) this.#stream.call.cancel()
    })
  }

  /** Resolves when the transport has accepted the heartbeat. @throws RpcStatusError UNAVAILABLE, ClosedError */
  async send(heartbeat: RegionHeartbeat): Promise<void> {
    const leader = await this.#members.leader()
    if (this.#isClosed) throw new ClosedError('PD client')
    const stream = this.#stream ?? this.#open(leader)
    if (stream.backpressure !== undefined) await stream.backpressure
    if (this.#isClosed) throw new ClosedError('PD client')
    if (!stream.call.write(toMessage(heartbeat, stream.leader))) {
      stream.backpressure ??= new Promise((resolve) => {
        stream.resolveDrained = resolve
      })
    }
  }

  close(): void {
    this.#isClosed = true
    this.#unsubscribe()
    this.#reconnectTimer?.cancel()
    this.#stream?.call.cancel()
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
