import type { LogIndex } from '@stratakv/core'
import type { MemberHealth, MemberId } from './member-info.ts'

interface Follower {
  hasResponded: boolean
  silentTicks: number
  /** A commit index that the follower has yet to reach, and for how long. */
  target: LogIndex
  laggingTicks: number
}

function newFollower(target: LogIndex): Follower {
  return { hasResponded: false, silentTicks: 0, target, laggingTicks: 0 }
}

/**
 * Tells a leader which followers are down or behind. Raft's own flag of activity is reset at each quorum check. Time is
 * counted in ticks, so that a pause of the leader is not blamed on the followers.
 */
export class FollowerMonitor {
  readonly #followers = new Map<MemberId, Follower>()
  readonly #electionTicks: number

  constructor(electionTicks: number) {
    this.#electionTicks = electionTicks
  }

  /** @param progress the leader's view of its followers; empty on other members */
  tick(progress: ReadonlyMap<MemberId, { readonly match: LogIndex }>, committed: LogIndex): void {
    for (const id of this.#followers.keys()) if (!progress.has(id)) this.#followers.delete(id)
    for (const [id, { match }] of progress) {
      const follower = this.#followers.get(id) ?? newFollower(committed)
      this.#followers.set(id, follower)
      follower.silentTicks++
      follower.laggingTicks++
      if (match >= follower.target) Object.assign(follower, { target: committed, laggingTicks: 0 })
    }
  }

  /** Call it only for responses: a member that does not hear the leader still sends vote requests. */
  onResponse(id: MemberId): void {
    const follower = this.#followers.get(id) ?? newFollower(0)
    this.#followers.set(id, Object.assign(follower, { hasResponded: true, silentTicks: 0 }))
  }

  /** True if the follower has not responded for an election timeout. */
  isSilent(id: MemberId): boolean {
    return (this.#followers.get(id)?.silentTicks ?? 0) >= this.#electionTicks
  }

  stateOf(id: MemberId): MemberHealth['state'] {
    const follower = this.#followers.get(id)
    if (this.isSilent(id)) return 'down'
    if (!follower?.hasResponded) return 'unknown'
    return follower.laggingTicks > this.#electionTicks ? 'lagging' : 'up'
  }
}
