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
import { operatorFromMessage, pdMethods, peerToMessage, regionToMessage } from '@stratakv/proto'
import { RegionHeartbeatRequest, type RegionHeartbeatResponse, RequestHeader } from '@stratakv/proto/pdpb'
import type { PdLeader, PdMembers } from './pd-members.ts'

interface ReportStream {
  readonly call: RpcCallStream<RegionHeartbeatRequest, RegionHeartbeatResponse>
  readonly leader: PdLeader
  /** Set while the transport's buffer is full. Settles when there is room again or the stream has ended. */
  full: Promise<void> | undefined
  release: () => void
}

export interface PdRegionReportsDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly members: PdMembers
}

/** What a store does with what it hears. Nothing is called after `close`. */
export interface PdReportsListener {
  /** Gets each order of the placement driver. */
  onOperator(operator: RegionOperator): void
  /** The stream was lost, and a member leads again. It may be another one, which does not know who leads the regions. */
  onRenewed(): void
}

/** Shortest time between two calls of `onRenewed`, and between two attempts to find a leader for it. */
const renewMs = 250
const maxRenewMs = 2000

/**
 * Sends region reports over one stream, as PD expects them. PD does not confirm them, so a report counts as made once it has been sent.
 * When a report is lost with its stream, the region's next report replaces it.
 */
export class PdRegionReports {
  readonly #rpc: Rpc
  readonly #clock: Clock
  readonly #members: PdMembers
  readonly #listener: PdReportsListener | undefined
  readonly #unfollow: () => void
  #stream: ReportStream | undefined
  #renewal: Timer | undefined
  #renewWaitMs = renewMs
  #openedAt: Instant = 0
  #isClosed = false

  /** @param listener absent for callers who only report */
  constructor({ rpc, clock, members }: PdRegionReportsDeps, listener?: PdReportsListener) {
    this.#rpc = rpc
    this.#clock = clock
    this.#members = members
    this.#listener = listener
    this.#unfollow = members.follow((leader) => {
      // A leader that was cut off or paused may keep its stream open for long, and would get the reports.
      if (this.#stream !== undefined && this.#stream.leader !== leader) this.#stream.call.cancel()
    })
  }

  /** Resolves when the transport has taken the report. @throws RpcStatusError UNAVAILABLE, ClosedError */
  async send(heartbeat: RegionHeartbeat): Promise<void> {
    const leader = await this.#members.leader()
    if (this.#isClosed) throw new ClosedError('placement driver client')
    const stream = this.#stream ?? this.#open(leader)
    if (stream.full !== undefined) await stream.full
    if (this.#isClosed) throw new ClosedError('placement driver client')
    if (!stream.call.write(toMessage(heartbeat, stream.leader))) {
      stream.full ??= new Promise((resolve) => {
        stream.release = resolve
      })
    }
  }

  close(): void {
    this.#isClosed = true
    this.#unfollow()
    this.#renewal?.cancel()
    this.#stream?.call.cancel()
  }

  #open(leader: PdLeader): ReportStream {
    const call = this.#rpc.stream(leader.address, pdMethods.regionHeartbeat, { skipsBackoff: true })
    const stream: ReportStream = { call, leader, full: undefined, release: () => {} }
    const drained = () => {
      stream.full = undefined
      stream.release()
    }
    call.onMessage((message) => {
      // An error reply names a region too, but orders nothing. It can be ignored: newer reports of the region follow anyway.
      const operator = this.#isClosed || message.header?.error !== undefined ? undefined : operatorFromMessage(message)
      if (operator !== undefined) this.#listener?.onOperator(operator)
    })
    call.onDrain(drained)
    call.onEnd(() => {
      if (this.#stream === stream) this.#stream = undefined
      this.#members.forget(leader)
      drained()
      this.#renewLater()
    })
    this.#stream = stream
    this.#openedAt = this.#clock.now()
    return stream
  }

  /**
   * Tells the listener when a member leads again. Otherwise the placement driver would not know the leaders of quiet regions, and could send
   * this store no orders, until the next regular reports.
   */
  #renewLater(): void {
    if (this.#listener === undefined || this.#isClosed || this.#renewal !== undefined) return
    // A placement driver that ends every stream soon, for example because its cluster is not bootstrapped, is asked less and less often.
    const wasStable = this.#clock.now() - this.#openedAt >= maxRenewMs
    this.#renewWaitMs = wasStable ? renewMs : Math.min(maxRenewMs, this.#renewWaitMs * 2)
    this.#renewal = this.#clock.after(this.#renewWaitMs, async () => {
      let isLed = true
      try {
        await this.#members.leader()
      } catch {
        // Nobody leads yet. Regular reports tell the store's operator about a long outage.
        isLed = false
      }
      this.#renewal = undefined
      if (this.#isClosed) return
      if (isLed) this.#listener?.onRenewed()
      else this.#renewLater()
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
    interval: { startTimestamp: heartbeat.intervalStart ?? 0, endTimestamp: heartbeat.intervalEnd ?? 0 },
    approximateSize: heartbeat.approximateSizeBytes,
    approximateKeys: heartbeat.approximateKeyCount,
    downPeers: (heartbeat.downPeers ?? []).map(({ peer, downSeconds }) => ({ peer: peerToMessage(peer), downSeconds })),
    pendingPeers: (heartbeat.pendingPeers ?? []).map(peerToMessage),
  })
}
