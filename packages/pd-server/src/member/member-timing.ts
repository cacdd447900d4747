import { InvalidArgumentError } from '@stratakv/core'

/** How quickly members replace a leader. The names and defaults are those of PD. Members may have different values. */
export interface MemberTimingOptions {
  /** `tick-interval`: the time between the leader's heartbeats. Default: 500 ms. */
  readonly tickIntervalMs?: number
  /**
   * `election-interval`: a follower campaigns after one to two times this long without a heartbeat. At least five tick
   * intervals, as in etcd. Default: 3 s.
   */
  readonly electionIntervalMs?: number
  /** `lease`: a leader that stops responding is not replaced for at least this long. Default: 3 s. */
  readonly leaseMs?: number
}

export interface MemberTiming {
  /** The resolution of Raft's timers. */
  readonly tickMs: number
  readonly heartbeatTicks: number
  /** The election timeout is randomized between this many ticks and twice as many. */
  readonly electionTicks: number
  /** How long a leader may serve after this member has confirmed it. */
  readonly leaseMs: number
}

/**
 * Two members that campaign in the same tick split the vote, which costs another election timeout. Dividing the timeout
 * into many short ticks makes split votes rare; with 10 ticks, one election in eight needed a second round.
 */
const minElectionTicks = 40
/** The rest of the election timeout allows for tick granularity, and for a clock drift of up to 12.5%. */
const leaseFraction = 0.8
/**
 * No leader serves for longer without a confirmation, whatever its configuration. A restarted member thus knows how
 * long its earlier confirmations can last.
 */
export const maxLeaseMs = 2400

/** @throws InvalidArgumentError */
export function memberTiming(options: MemberTimingOptions): MemberTiming {
  const { tickIntervalMs = 500, electionIntervalMs = 3000, leaseMs = 3000 } = options
  if (electionIntervalMs < 5 * tickIntervalMs)
    throw new InvalidArgumentError('options.electionIntervalMs', 'must be at least five times tickIntervalMs')
  // Upstream elects an etcd leader first, and a PD leader once the old lease has expired. Here they are one election.
  const timeoutMs = Math.max(electionIntervalMs, leaseMs)
  const heartbeatTicks = Math.ceil((minElectionTicks * tickIntervalMs) / timeoutMs)
  return {
    tickMs: tickIntervalMs / heartbeatTicks,
    heartbeatTicks,
    electionTicks: Math.ceil((timeoutMs * heartbeatTicks) / tickIntervalMs),
    leaseMs: Math.min(leaseMs, leaseFraction * timeoutMs, maxLeaseMs),
  }
}
