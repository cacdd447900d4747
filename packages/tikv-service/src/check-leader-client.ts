import type { LeaderView, ReadState, ResolvedRegion } from '@stratakv/change-feed'
import type { PlacementDriver, Region, RegionId, Rpc, StoreId, Term } from '@stratakv/core'
import { formsQuorum } from '@stratakv/core/internal'
import { tikvMethods } from '@stratakv/proto'
import { CheckLeaderRequest, LeaderInfo } from '@stratakv/proto/kvrpcpb'

export interface CheckLeaderClientDeps {
  readonly storeId: StoreId
  readonly placementDriver: Pick<PlacementDriver, 'store'>
  /** If `undefined`, other stores are unreachable. */
  readonly rpc: Rpc | undefined
  /**
   * `resolved-ts.advance-ts-interval`. It caps the RPC timeout, because a region without a quorum delays the next
   * advance round for all regions until the calls time out.
   */
  readonly advanceIntervalMs: number
}

/** Maximum RPC timeout, as in TiKV. A store that misses a round is updated in the next round. */
const maxTimeoutMs = 5_000
/** Minimum RPC timeout, so that a very short advance interval still leaves time for a round trip. */
const minTimeoutMs = 1_000

/**
 * Confirms leadership and distributes safe timestamps, with one `tikvpb.Tikv/CheckLeader` call per store for all
 * regions. (TiKV components/resolved_ts/src/advance.rs)
 */
export class CheckLeaderClient {
  readonly #deps: CheckLeaderClientDeps
  readonly #addresses = new Map<StoreId, string>()

  constructor(deps: CheckLeaderClientDeps) {
    this.#deps = deps
  }

  /**
   * Returns the regions in which a quorum confirms this store's leadership (see `RegionLeaders.confirm`). Does not wait
   * for the slower stores once all regions have a quorum.
   */
  async confirm(views: readonly LeaderView[]): Promise<ReadonlySet<RegionId>> {
    const unconfirmed = new Map(views.map(({ region }) => [region.id, { region, acks: new Set([this.#deps.storeId]) }]))
    const confirmed = new Set<RegionId>()
    const infos = this.#infosByStore(views.map(({ region, term }) => ({ region, term })))
    await new Promise<void>((resolve) => {
      const calls = [...infos].map(async ([storeId, regions]) => {
        for (const id of await this.#call(storeId, regions)) {
          const pending = unconfirmed.get(id)
          if (pending === undefined) continue
          pending.acks.add(storeId)
          if (!formsQuorum(pending.region, (peer) => pending.acks.has(peer.storeId))) continue
          unconfirmed.delete(id)
          confirmed.add(id)
        }
        if (unconfirmed.size === 0) resolve()
      })
      void Promise.all(calls).then(() => resolve())
    })
    return confirmed
  }

  /** Sends the safe timestamps to the other replicas. Resolves when all calls have succeeded or failed. */
  async broadcastSafeTs(regions: readonly ResolvedRegion[]): Promise<void> {
    const states = regions.map(({ region, term, appliedIndex, resolvedTs }) => {
      return { region, term, readState: { appliedIndex, safeTs: resolvedTs } }
    })
    await Promise.all([...this.#infosByStore(states)].map(([storeId, infos]) => this.#call(storeId, infos)))
  }

  #infosByStore(
    regions: readonly { readonly region: Region; readonly term: Term; readonly readState?: ReadState }[],
  ): ReadonlyMap<StoreId, LeaderInfo[]> {
    const infos = new Map<StoreId, LeaderInfo[]>()
    for (const { region, term, readState } of regions) {
      const localPeer = region.peers.find(({ storeId }) => storeId === this.#deps.storeId)
      const info = LeaderInfo.create({
        regionId: region.id,
        peerId: localPeer?.id ?? 0,
        term,
        regionEpoch: region.epoch,
        readState,
      })
      for (const { storeId } of region.peers) {
        if (storeId === this.#deps.storeId) continue
        const storeInfos = infos.get(storeId)
        if (storeInfos === undefined) infos.set(storeId, [info])
        else storeInfos.push(info)
      }
    }
    return infos
  }

  /**
   * Calls `CheckLeader` on a store and returns the regions for which that store confirms the leader. Returns an empty
   * list if the store is unreachable.
   */
  async #call(storeId: StoreId, regions: LeaderInfo[]): Promise<readonly RegionId[]> {
    const { rpc, advanceIntervalMs } = this.#deps
    const timeoutMs = Math.min(maxTimeoutMs, Math.max(minTimeoutMs, advanceIntervalMs))
    try {
      const address = await this.#addressOf(storeId)
      if (rpc === undefined || address === undefined) return []
      const request = CheckLeaderRequest.create({ regions })
      return (await rpc.unary(address, tikvMethods.checkLeader, request, { timeoutMs })).regions
    } catch {
      // The Raft transport already logs the failure. The store may have restarted with another address.
      this.#addresses.delete(storeId)
      return []
    }
  }

  async #addressOf(storeId: StoreId): Promise<string | undefined> {
    const cached = this.#addresses.get(storeId)
    if (cached !== undefined) return cached
    const address = (await this.#deps.placementDriver.store(storeId))?.address
    if (address !== undefined) this.#addresses.set(storeId, address)
    return address
  }
}
