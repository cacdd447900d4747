import { fetchClusterProblems } from './cluster-status.ts'
import type { ClusterProblems, MemberStatus } from './cluster-status-report.ts'
import type { PdRegion, PdStore, PdStores } from './pd-responses.ts'
import { getStoreDrain, type PdRequests } from './store-drain-client.ts'

/** The stores that these problems name may fail to acknowledge writes. */
const disablingProblems = ['store-down', 'disk-full', 'replica-lagging']

/** What PD says about its stores and members at one time. */
export class ClusterSnapshot {
  readonly stores: readonly PdStore[]
  /** Empty if PD does not say which stores its members run with. */
  readonly members: readonly MemberStatus[]
  /** The names of the members that did not respond just now. */
  readonly silentMembers: readonly string[]
  readonly #report: ClusterProblems | undefined

  private constructor(stores: readonly PdStore[], report: ClusterProblems | undefined, silentMembers: string[]) {
    this.stores = stores
    this.members = report?.members ?? []
    this.silentMembers = silentMembers
    this.#report = report
  }

  /** @param options.pingsMembers fills `silentMembers`, which takes seconds if a member hangs */
  static async fetch(pd: PdRequests, { pingsMembers = true } = {}): Promise<ClusterSnapshot> {
    // A store that has a heartbeat in the first response is listed with its member in the second.
    const { stores } = await pd.get<PdStores>('/stores')
    const report = await fetchClusterProblems(pd)
    const health = pingsMembers ? await pd.get<readonly { name: string; health: boolean }[]>('/health') : []
    return new ClusterSnapshot(
      stores ?? [],
      report,
      health.filter((each) => !each.health).map(({ name }) => name),
    )
  }

  /** The store, and those that stop together with it because they have its `host` label or its PD member. */
  nodeOf(id: number): readonly PdStore[] {
    const hostOf = (each: PdStore | undefined) => each?.store.labels?.find(({ key }) => key === 'host')?.value
    const host = hostOf(this.stores.find(({ store }) => store.id === id))
    const ids = [id, ...(this.members.find(({ store_ids }) => store_ids.includes(id))?.store_ids ?? [])]
    return this.stores.filter((each) => ids.includes(each.store.id) || (host !== undefined && hostOf(each) === host))
  }

  /** The stores that may stop at any moment: those of the node of `id`, and of every node with a drained store. */
  stoppingWith(id: number): readonly PdStore[] {
    const drained = this.stores.filter((each) => getStoreDrain(each) !== undefined).map(({ store }) => store.id)
    return [id, ...drained].flatMap((each) => this.nodeOf(each))
  }

  /** The stores that count toward a quorum once `stopping` have stopped. */
  stayingWithout(stopping: readonly PdStore[]): readonly PdStore[] {
    const healthy = this.stores.filter((each) => !stopping.includes(each) && this.faultOf(each) === undefined)
    return healthy.filter((each) => this.findCutOff(each, healthy) === undefined)
  }

  /** The stores that are down or being removed, and whose replicas PD is not rebuilding elsewhere. */
  get lostStores(): readonly PdStore[] {
    const problems = this.#report?.problems ?? []
    const has = (type: string, id: number) => problems.some((each) => each.type === type && each.store_ids.includes(id))
    const isRepairStalled = problems.some(({ type }) => type === 'repair-stalled')
    return this.stores.filter(({ store: { id, state_name } }) =>
      state_name === 'Offline'
        ? isRepairStalled || has('removal-blocked', id)
        : state_name !== 'Up' || has('store-down', id),
    )
  }

  /** Why the region's other stores do not count toward its quorum, such as `; store 3 is busy`. */
  describeFaults({ peers, pending_peers }: PdRegion, stopping: readonly PdStore[]): string {
    const isBehind = (id: number) => pending_peers?.some(({ store_id }) => store_id === id)
    return this.stores
      .filter((each) => !stopping.includes(each) && peers.some(({ store_id }) => store_id === each.store.id))
      .flatMap((each) => {
        const fault = this.faultOf(each) ?? (isBehind(each.store.id) ? 'is behind' : undefined)
        return fault === undefined ? [] : `; store ${each.store.id} ${fault}`
      })
      .join('')
  }

  membersOf(stores: readonly PdStore[]): readonly MemberStatus[] {
    return this.members.filter(({ store_ids }) => stores.some(({ store }) => store_ids.includes(store.id)))
  }

  get slowStores(): readonly PdStore[] {
    const ids = (this.#report?.problems ?? []).flatMap(({ type, store_ids }) => (type === 'disk-slow' ? store_ids : []))
    return this.stores.filter(({ store }) => ids.includes(store.id))
  }

  isMemberHealthy({ name, state }: MemberStatus): boolean {
    return state === 'up' && !this.silentMembers.includes(name)
  }

  /**
   * Returns one of `others` that cannot reach the store, or that it cannot reach. A new PD leader knows that with the
   * first heartbeats, but needs longer to call it a problem.
   */
  findCutOff({ store: { id } }: PdStore, others: readonly PdStore[]): PdStore | undefined {
    const failed = this.#report?.failed_probes ?? []
    return others.find(({ store }) =>
      failed.some(({ from, to }) => (from === id && to === store.id) || (from === store.id && to === id)),
    )
  }

  /** Why the store by itself does not count toward a quorum; `undefined` if it does. */
  faultOf({ store, status }: PdStore): string | undefined {
    if (store.state_name !== 'Up') return `is ${store.state_name}`
    // A PD that has just started or become the leader lists every store as up.
    if (status.last_heartbeat_ts === undefined) return 'has sent no heartbeat yet'
    if (status.is_busy) return 'is busy'
    const problem = this.#report?.problems.find(
      ({ type, store_ids }) => disablingProblems.includes(type) && store_ids.includes(store.id),
    )
    return problem && `has the problem ${problem.type}`
  }
}
