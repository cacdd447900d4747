import { type Clock, type LogIndex, type PeerId, type RegionId, type StoreId, sleep } from '@stratakv/core'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaTable } from './replica-table.ts'

// A leader is transferred only to a follower that has applied what was committed when the transfer was requested.
// Having the entries is not enough: a new leader serves no reads until it has applied them. A follower reports its
// applied index in its responses, so the leader sends it heartbeats while it waits.

/** How often to check whether a transfer can start or has finished. Either takes a round trip and a write. */
const pollIntervalMs = 10
/** The interval grows to this while a follower does not get ready. */
const maxPollIntervalMs = 200
/**
 * A store is preferred as a transfer target once it has been reachable for this long. By then, clients have reconnected
 * to it after its restart.
 */
const stableUptimeMs = 10_000

/** For how long a store has been reachable. */
type ReachableMs = (storeId: StoreId) => number

const nextPollIntervalMs = (waitedMs: number) => Math.min(Math.max(pollIntervalMs, waitedMs / 4), maxPollIntervalMs)

/**
 * Transfers the leadership to the peer `id` once it can take over. Does nothing if it cannot within `timeoutMs`, or if
 * the replica stops being the leader.
 * @throws NotLeaderError, and errors from an observer
 */
export async function transferWhenReady(replica: Replica, id: PeerId, clock: Clock, timeoutMs: number): Promise<void> {
  const startedAt = clock.now()
  const index = replica.node.status.committed
  while (!replica.followers.canTakeOver(id, index)) {
    const waitedMs = clock.now() - startedAt
    if (waitedMs >= timeoutMs) return
    replica.hibernation.wakeUpPeer(id)
    await sleep(clock, nextPollIntervalMs(waitedMs))
    if (!replica.isLeader || replica.stopped !== undefined) return
  }
  return replica.transferLeader(id)
}

/**
 * Transfers the leadership of `regionIds`, or of every region that this store leads, to a voter on another store.
 * Resolves when no transferable region is left, or after `timeoutMs`. Without this, those regions have no leader until the
 * others have detected the shutdown. A region whose other voters are down or stopping, or do not catch up in time, keeps
 * its leader.
 */
export async function evictLeaders(
  {
    replicas,
    clock,
    reachableMs,
  }: { readonly replicas: ReplicaTable; readonly clock: Clock; reachableMs: ReachableMs },
  timeoutMs: number,
  regionIds?: ReadonlySet<RegionId>,
): Promise<void> {
  const startedAt = clock.now()
  const committed = new Map<Replica, LogIndex>()
  const selected = () => [...replicas.values()].filter(({ regionId }) => regionIds?.has(regionId) ?? true)
  while (
    transferAll(selected(), committed, reachableMs, regionIds !== undefined) &&
    clock.now() < startedAt + timeoutMs
  )
    await sleep(clock, nextPollIntervalMs(clock.now() - startedAt))
}

/**
 * Starts the transfers. Returns true if this store still leads a region that has a connected voter.
 * @param committed each leader's commit index when it was first seen; filled by this function
 * @param picksNextPeer prefers the peer after this one in the region's list. The target may have to give up the region
 * too, and two such stores must not pass it back and forth
 */
function transferAll(
  replicas: readonly Replica[],
  committed: Map<Replica, LogIndex>,
  reachableMs: ReachableMs,
  picksNextPeer: boolean,
): boolean {
  let hasRemaining = false
  let roundRobinIndex = 0
  for (const replica of replicas) {
    const voters = replica.isLeader ? connectedVoters(replica) : []
    if (voters.length === 0) continue
    hasRemaining = true
    // Raft aborts a transfer if the target does not respond within an election timeout.
    if (replica.isHandingOver || voters.includes(replica.node.status.transferee)) continue

    const index = committed.get(replica) ?? replica.node.status.committed
    const isFirstAttempt = !committed.has(replica)
    committed.set(replica, index)
    const ready = voters.filter((id) => replica.followers.canTakeOver(id, index))
    // An applied index may be out of date. Ask for it before choosing, or one store would get all leaders.
    if (ready.length === 0 || (isFirstAttempt && ready.length < voters.length)) {
      for (const id of voters) replica.hibernation.wakeUpPeer(id)
      continue
    }
    const turn = picksNextPeer ? replica.region.peers.findIndex(({ id }) => id === replica.meta.id) : roundRobinIndex++
    // A failed transfer is retried by the next call.
    replica.transferLeader(pickTransferee(replica, ready, reachableMs, turn)).catch(() => {})
  }
  return hasRemaining
}

/**
 * Picks round-robin, so that no single store receives all leaders. It skips stores that are short of space or overloaded,
 * and those that were recently down, from which clients back off for up to several seconds. If that leaves none, picks
 * the one that has been up the longest.
 */
function pickTransferee(
  replica: Replica,
  ready: readonly PeerId[],
  reachableMs: ReachableMs,
  roundRobinIndex: number,
): PeerId {
  const { peerTracker, followers } = replica
  const withSpace = ready.filter((id) => !followers.isShortOfSpace(id))
  const unloaded = withSpace.filter((id) => !followers.limits.isOverloaded(id))
  const candidates = [unloaded, withSpace].find(({ length }) => length > 0) ?? ready
  const uptimeMs = (id: PeerId) => reachableMs(peerTracker.byId(id)!.storeId)
  const stable = candidates.filter((id) => uptimeMs(id) >= stableUptimeMs)
  if (stable.length > 0) return stable[roundRobinIndex % stable.length]!
  return candidates.toSorted((left, right) => uptimeMs(right) - uptimeMs(left))[0]!
}

function connectedVoters({ peerTracker, followers }: Replica): PeerId[] {
  return peerTracker.others.filter(({ id, role }) => role === 'voter' && followers.isCandidate(id)).map(({ id }) => id)
}
