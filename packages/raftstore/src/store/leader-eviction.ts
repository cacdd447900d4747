import { type Clock, type Instant, type PeerId, sleep } from '@stratakv/core'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaTable } from './replica-table.ts'

/** How often to check whether the transfers have finished. A transfer takes a round trip and a log write. */
const pollIntervalMs = 10
/**
 * A store is preferred as a transfer target once it has been reachable for this long. By then, clients have reconnected
 * to it after its restart.
 */
const stableUptimeMs = 10_000
/**
 * Maximum log lag, in entries, at which a peer counts as caught up. One or two append messages are enough to close such
 * a gap.
 */
const maxLogLag = 1000

/**
 * Transfers the leadership of every region that this store leads to a voter on another store. Resolves when no
 * transferable region is left, or after `timeoutMs`. Without this, those regions have no leader for an election timeout
 * after the store shuts down. A region whose other voters are down keeps its leader.
 */
export async function evictLeaders(
  { replicas, clock }: { readonly replicas: ReplicaTable; readonly clock: Clock },
  timeoutMs: number,
): Promise<void> {
  const deadline = clock.now() + timeoutMs
  while (transferAll(replicas, clock.now()) && clock.now() < deadline) await sleep(clock, pollIntervalMs)
}

/** Starts the transfers. Returns true if this store still leads a region that has a transfer target. */
function transferAll(replicas: ReplicaTable, now: Instant): boolean {
  let hasRemaining = false
  let roundRobinIndex = 0
  for (const replica of replicas.values()) {
    const target = pickTransferee(replica, now, roundRobinIndex++)
    if (target === undefined) continue
    hasRemaining = true
    if (replica.isHandingOver) continue
    // Raft aborts a transfer if the target does not respond within an election timeout.
    const { transferee } = replica.node.status
    if (transferee === 0 || !isReplicating(replica, transferee)) {
      // A failed transfer is retried after `pollIntervalMs`.
      replica.transferLeader(target).catch(() => {})
    }
  }
  return hasRemaining
}

/**
 * Picks the transferee round-robin among the caught-up voters, so that no single store receives all leaders. Stores
 * that were recently down are skipped, because clients back off from them for up to several seconds. If all caught-up
 * voters were recently down, picks the one that has been up the longest. If no voter is caught up, picks the one with
 * the smallest lag.
 */
function pickTransferee(replica: Replica, now: Instant, roundRobinIndex: number): PeerId | undefined {
  if (!replica.isLeader) return undefined
  const { node, region, meta } = replica
  const voters = region.peers
    .filter(({ id, role }) => role === 'voter' && id !== meta.id && isReplicating(replica, id))
    .map(({ id }) => ({ id, since: replica.peerTracker.reachableSince(id), match: node.progress.get(id)!.match }))
  const caughtUp = voters.filter(({ match }) => node.lastIndex - match <= maxLogLag)
  const stable = caughtUp.filter(({ since }) => now - since >= stableUptimeMs)
  if (stable.length > 0) return stable[roundRobinIndex % stable.length]!.id
  if (caughtUp.length > 0) return caughtUp.sort((left, right) => left.since - right.since)[0]!.id
  return voters.sort((left, right) => right.match - left.match)[0]?.id
}

/**
 * True if the peer can become leader quickly, because it is reachable and its log lag is small. This matters because
 * the region rejects writes during a transfer. A transfer to a peer that has just restarted could stall until the next
 * heartbeat.
 */
export function isTransferReady(replica: Replica, id: PeerId): boolean {
  const { node } = replica
  return isReplicating(replica, id) && node.lastIndex - node.progress.get(id)!.match <= maxLogLag
}

/**
 * True if the peer is in the `replicate` state, which implies that it is reachable; a down peer is in `probe`. The
 * recent-active flag is unsuitable, because Raft clears it for all peers once per election timeout.
 */
function isReplicating(replica: Replica, id: PeerId): boolean {
  return replica.node.progress.get(id)?.state === 'replicate'
}
