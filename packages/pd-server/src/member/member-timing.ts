import { InvalidArgumentError } from '@stratakv/core'

/** How quickly members replace a leader. The names are those of PD. Members may have different values. */
export interface MemberTimingOptions {
  /** `tick-interval`: the time between the leader's heartbeats. Default: an eighth of the election interval. */
  readonly tickIntervalMs?: number
  /**
   * `election-interval`: a follower campaigns after this long without a heartbeat. At least five tick intervals, as in
   * etcd. Default: 2 s.
   */
  readonly electionIntervalMs?: number
  /** `lease`: a leader that stops responding is not replaced for at least this long. Default: the election interval. */
  readonly leaseMs?: number
}

export interface MemberTiming {
  /** The resolution of Raft's timers. */
  readonly tickMs: number
  readonly heartbeatTicks: number
  /** The election timeout. A failed election is repeated after one to two times as many ticks. */
  readonly electionTicks: number
  /** How long a leader may serve after this member has confirmed it. */
  readonly leaseMs: number
}

/** An election starts at most one tick late, which is 2.5% of the timeout. */
const minElectionTicks = 40
/** The rest of the election timeout allows for tick granularity, and for a clock drift of up to 12.5%. */
const leaseFraction = 0.8
/**
 * No leader serves for longer without a confirmation, whatever its configuration. A restarted member thus knows how
 * long its earlier confirmations can last.
 */
const maxLeaseMs = 2400
/** A restarted member neither votes nor campaigns for this long: the longest lease, on a clock that is 12.5% slower. */
export const restartGuardMs = maxLeaseMs / 0.875

/** @throws InvalidArgumentError */
export function memberTiming(options: MemberTimingOptions): MemberTiming {
  const { electionIntervalMs = 2000, tickIntervalMs = electionIntervalMs / 8, leaseMs = electionIntervalMs } = options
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
