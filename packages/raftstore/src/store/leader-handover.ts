import { type Clock, type Instant, type PeerId, sleep } from '@stratakv/core'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaTable } from './replica-table.ts'

/** How often to check whether the offers were taken. An offer takes a round of messages and a write to the log. */
const lookMs = 10
/** Clients have found a store again when it has been back for this long, ms. */
const steadyMs = 10_000
/** A successor that lacks no more entries than this can lead soon: they go to it in a message or two. */
const maxCloseCount = 1000

/**
 * Offers the leadership of each region that is led here to a voter on another store. Resolves when no region is left that could be offered, or
 * `timeoutMs` have passed. Without this, nobody leads those regions for an election timeout after the store has gone. A region whose other
 * voters are away stays led here.
 */
export async function handOverLeaders(
  { replicas, clock }: { readonly replicas: ReplicaTable; readonly clock: Clock },
  timeoutMs: number,
): Promise<void> {
  const deadline = clock.now() + timeoutMs
  while (offerAll(replicas, clock.now()) && clock.now() < deadline) await sleep(clock, lookMs)
}

/** True when some region is still led here and has a successor. */
function offerAll(replicas: ReplicaTable, now: Instant): boolean {
  let isOpen = false
  let turn = 0
  for (const replica of replicas.values()) {
    const successor = successorOf(replica, now, turn++)
    if (successor === undefined) continue
    isOpen = true
    if (replica.isHandingOver) continue
    // Raft ends an offer when the successor does not answer within an election timeout.
    const { transferee } = replica.node.status
    if (transferee === 0 || !follows(replica, transferee)) {
      // What has failed is tried again in the next round.
      replica.transferLeader(successor).catch(() => {})
    }
  }
  return isOpen
}

/**
 * Voters that are close behind take turns, so that no other store gets all leaders of this one. Stores that were away lately are left out,
 * because clients wait for up to some seconds before they try such a store again. If all were, the successor is the one whose store has been
 * there the longest. If no voter is close, it is the one that lacks the fewest entries.
 */
function successorOf(replica: Replica, now: Instant, turn: number): PeerId | undefined {
  if (!replica.isLeader) return undefined
  const { node, region, meta } = replica
  const voters = region.peers
    .filter(({ id, role }) => role === 'voter' && id !== meta.id && follows(replica, id))
    .map(({ id }) => ({ id, since: replica.members.heardSince(id), match: node.progress.get(id)!.match }))
  const close = voters.filter(({ match }) => node.lastIndex - match <= maxCloseCount)
  const steady = close.filter(({ since }) => now - since >= steadyMs)
  if (steady.length > 0) return steady[turn % steady.length]!.id
  if (close.length > 0) return close.sort((left, right) => left.since - right.since)[0]!.id
  return voters.sort((left, right) => right.match - left.match)[0]?.id
}

/**
 * True when the member can lead at once: messages reach it, and it lacks few entries. From the offer until it leads, writes of the region are
 * refused. With a member that has just come back, that could take until the next heartbeat.
 */
export function isCloseBehind(replica: Replica, id: PeerId): boolean {
  const { node } = replica
  return follows(replica, id) && node.lastIndex - node.progress.get(id)!.match <= maxCloseCount
}

/**
 * True when messages reach the member: Raft only probes a member that is away. Whether the member was active lately does not matter, because
 * Raft forgets that of all members once in an election timeout, until they answer again.
 */
function follows(replica: Replica, id: PeerId): boolean {
  return replica.node.progress.get(id)?.state === 'replicate'
}
