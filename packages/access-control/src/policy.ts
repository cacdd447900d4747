import { apiVersionNamed } from '@stratakv/api-v2'
import { accessModeRecord, accessRecordsPrefix, apiVersionRecord, grantRecords } from '@stratakv/cluster-records'
import type { Clock, ClusterRecords, Logger, Timer } from '@stratakv/core'
import { Caller } from './caller.ts'

/** The records of access control at one time. */
export interface Policy {
  /** `undefined` if the cluster has never had access control. */
  readonly mode: 'audit' | 'enforce' | undefined
  readonly hasKeyspaces: boolean
  /** The text of each identity's record. */
  readonly grants: ReadonlyMap<string, string>
}

/** @throws an error of the PD client */
export async function readPolicy(records: ClusterRecords): Promise<Policy> {
  const [found, storedVersion] = await Promise.all([
    records.read(accessRecordsPrefix),
    apiVersionRecord.readRaw(records),
  ])
  const mode = found.find(({ name }) => name === accessModeRecord.name)
  const grants = found.filter(({ name }) => name.startsWith(grantRecords.prefix))

  // A malformed record gets its strictest meaning. Throwing instead would keep revocations from taking effect.
  const version = storedVersion && apiVersionRecord.tryDecode(storedVersion.text)
  return {
    mode: mode && (accessModeRecord.tryDecode(mode.text) ?? 'enforce'),
    hasKeyspaces: apiVersionNamed(version ?? '')?.hasKeyspaces ?? true,
    grants: new Map(grants.map(({ name, text }) => [grantRecords.idOf(name), text])),
  }
}

/** A revocation must reach every node within 5 s. */
const pollIntervalMs = 1000
/** A read from a PD leader that has just failed takes seconds to time out, so the next ones do not wait for it. */
const maxPollsInFlight = 4

export interface PolicyCacheDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly records: () => ClusterRecords | undefined
  /** The identities that are members whatever PD says. */
  readonly members: readonly string[]
  /** Called after the callers have changed. `previous` is `undefined` at first. */
  readonly onChange: (policy: Policy, previous: Policy | undefined) => void
}

/** A node's copy of the policy. It keeps the last one while PD is unreachable. */
export class PolicyCache {
  readonly #deps: PolicyCacheDeps
  readonly #members: ReadonlySet<string | undefined>
  readonly #member = new Caller([{ role: 'member' }], true)
  /** `undefined` until the first read. `#callers` and `#stranger` are derived from it, and change with it. */
  #policy: Policy | undefined
  #callers = new Map<string | undefined, Caller>()
  #stranger = new Caller([], true)
  /** Refreshes are numbered in the order in which they start. */
  #startedCount = 0
  /** Never decreases, so that a slow read cannot bring back a revoked grant. Infinite after `close`. */
  #appliedNumber = 0
  /** The number of polls in flight, at most `maxPollsInFlight`. */
  #pollCount = 0
  #timer: Timer

  /** Starts polling at once. */
  constructor(deps: PolicyCacheDeps) {
    this.#deps = deps
    this.#members = new Set(deps.members)
    this.#timer = deps.clock.after(pollIntervalMs, () => this.#poll())
  }

  get isEnforced(): boolean {
    return this.#policy?.mode !== 'audit'
  }

  isConfiguredMember(identity: string): boolean {
    return this.#members.has(identity)
  }

  /** Returns `undefined` if the node has not read the policy yet, and the identity is not a configured member. */
  caller(identity: string | undefined): Caller | undefined {
    if (this.#members.has(identity)) return this.#member
    return this.#policy && (this.#callers.get(identity) ?? this.#stranger)
  }

  /** Resolves when the node applies all changes that were made before the call. @throws an error of the PD client */
  async refresh(): Promise<void> {
    const records = this.#deps.records()
    if (records === undefined) return
    const number = ++this.#startedCount
    const policy = await readPolicy(records)
    // The record keeps nodes without access control out of the cluster.
    if (policy.mode === undefined) await accessModeRecord.replace(records, 0, 'enforce')
    if (number < this.#appliedNumber) return
    this.#appliedNumber = number
    this.#apply({ ...policy, mode: policy.mode ?? 'enforce' })
  }

  close(): void {
    this.#timer.cancel()
    this.#appliedNumber = Number.POSITIVE_INFINITY
  }

  #poll(): void {
    this.#timer = this.#deps.clock.after(pollIntervalMs, () => this.#poll())
    if (this.#pollCount >= maxPollsInFlight) return
    this.#pollCount++
    // Other components report that PD is unavailable.
    this.refresh()
      .catch(() => {})
      .finally(() => this.#pollCount--)
  }

  #apply(policy: Policy): void {
    const previous = this.#policy
    if (previous !== undefined && isSame(previous, policy)) return
    this.#policy = policy
    this.#stranger = new Caller([], policy.hasKeyspaces)
    this.#callers = new Map()
    for (const [identity, text] of policy.grants) {
      const grants = grantRecords.tryDecode(text)
      if (grants === undefined) this.#deps.logger.error('ignoring malformed grants', { identity })
      this.#callers.set(identity, new Caller(grants ?? [], policy.hasKeyspaces, identity))
    }
    this.#deps.onChange(policy, previous)
  }
}

function isSame(left: Policy, right: Policy): boolean {
  return (
    left.mode === right.mode &&
    left.hasKeyspaces === right.hasKeyspaces &&
    left.grants.size === right.grants.size &&
    [...left.grants].every(([identity, text]) => right.grants.get(identity) === text)
  )
}
