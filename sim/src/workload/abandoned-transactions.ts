import type { TikvClient } from '@stratakv/client'
import { randomBelow, sleep, type Timestamp } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import {
  CommitRequest,
  Mutation,
  Op,
  PessimisticLockRequest,
  PrewriteRequest,
  PrewriteRequest_PessimisticAction,
} from '@stratakv/proto/kvrpcpb'
import { pick } from '../pick.ts'
import { DirectRequestSender } from '../world/direct-request-sender.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import { feedLetters, feedPrefix } from './change-stream.ts'
import { isOutcomeUnknown } from './failure.ts'
import type { Workload, WorkloadClient } from './workload.ts'

/** Lock TTL in milliseconds. It is short, so that locks expire while a transaction stalls. */
const lockTtl = 100

interface Attempt {
  readonly startTs: Timestamp
  /** The primary key, followed by the secondary key. */
  readonly keys: readonly [string, string]
  readonly mode: 'optimistic' | 'pessimistic' | 'async-commit'
  outcome: 'uncommitted' | 'unknown' | 'committed'
}

/**
 * Sends one request. Resolves to false if the request failed or its outcome is unknown; the transaction is then
 * abandoned.
 */
type Step = () => Promise<boolean>

/**
 * Sends the requests of the commit protocol one by one, acting as an unreliable client that stalls until its locks
 * expire, resends earlier requests, changes its primary, and stops halfway. Regular clients encounter the leftover
 * locks and resolve them. Each transaction must end up either committed on all of its keys at one timestamp, or not
 * committed on any. The keys are in the range that the change stream workload watches.
 */
export class AbandonedTransactionsWorkload implements Workload {
  readonly name = 'abandoned transactions'
  readonly clientCount = 3
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #attempts: Attempt[] = []
  #sender!: DirectRequestSender

  connect(cluster: SimulatedCluster): void {
    this.#sender = new DirectRequestSender(cluster)
  }

  async prepare(): Promise<void> {}

  async step(actor: WorkloadClient): Promise<void> {
    try {
      const { outcome } = await this.#transact(actor)
      this.counts[({ committed: 'done', uncommitted: 'failed', unknown: 'unknown' } as const)[outcome]]++
    } catch (error) {
      isOutcomeUnknown(error)
      this.counts.failed++
    }
  }

  async #transact({ client, clock, random }: WorkloadClient): Promise<Attempt> {
    const randomKey = (role: string) => `${feedPrefix}${pick(random, feedLetters)}/${role}`
    const [primary, secondary, orphan] = [randomKey('primary'), randomKey('secondary'), randomKey('stray')]
    const writeConflicting = (key: string) => client.txn((txn) => txn.put(key, 'rival'))
    const [earlierTs, startTs] = [await client.timestamp(), await client.timestamp()]
    if (randomBelow(random, 4) > 0) await this.#commitWithOnePc(primary, earlierTs, startTs)
    const mode = pick(random, ['optimistic', 'pessimistic', 'async-commit'] as const)
    const attempt: Attempt = {
      startTs,
      keys: [primary, secondary],
      mode,
      outcome: 'uncommitted',
    }
    this.#attempts.push(attempt)
    const steps = this.#createSteps(attempt, orphan, client)
    // Always stall once just before or just after the commit of the primary key, which decides the outcome.
    const stallIndex = steps.length - pick(random, [2, 3])
    for (const [index, step] of steps.entries()) {
      if (!(await step()) || randomBelow(random, 12) === 0) break
      if (index !== stallIndex && randomBelow(random, 8) > 0) continue
      await sleep(clock, lockTtl / 2 + randomBelow(random, 3 * lockTtl))
      if (randomBelow(random, 2) === 0) await writeConflicting(pick(random, [primary, secondary, orphan, orphan]))
      else await (await client.snapshot()).get(pick(random, [primary, secondary, secondary]))
      for (const earlierStep of steps.slice(0, index + 1)) if (randomBelow(random, 4) > 0) await earlierStep()
    }
    return attempt
  }

  /**
   * Commits `key` with 1PC and the given `minCommitTs`. With 1PC, the store calculates the commit timestamp instead of
   * getting it from PD, so it can equal the start timestamp of another transaction. The rollback record of that
   * transaction then has the same key in the write CF as this commit record.
   */
  async #commitWithOnePc(key: string, startVersion: Timestamp, minCommitTs: Timestamp): Promise<void> {
    const primaryLock = this.#sender.encodeKey(key)
    const mutations = [Mutation.create({ op: Op.Put, key: primaryLock, value: new TextEncoder().encode('earlier') })]
    const request = PrewriteRequest.create({
      mutations,
      primaryLock,
      startVersion,
      minCommitTs,
      lockTtl,
      tryOnePc: true,
    })
    await this.#sender.send(key, tikvMethods.kvPrewrite, request)
  }

  #createSteps(attempt: Attempt, orphan: string, client: TikvClient): Step[] {
    const sender = this.#sender
    const { startTs: startVersion, keys, mode } = attempt
    const [primary, secondary] = keys
    const minCommitTs = new Map<string, Timestamp>()
    let commitVersion: Timestamp | undefined
    const lock = (key: string, primaryKey: string) => async () => {
      const mutations = [Mutation.create({ op: Op.PessimisticLock, key: sender.encodeKey(key) })]
      const primaryLock = sender.encodeKey(primaryKey)
      const request = PessimisticLockRequest.create({
        mutations,
        primaryLock,
        startVersion,
        forUpdateTs: startVersion,
        lockTtl,
        waitTimeout: -1,
      })
      return (await sender.send(key, tikvMethods.kvPessimisticLock, request))?.errors.length === 0
    }
    const prewrite = (key: string) => async () => {
      const request = PrewriteRequest.create({
        mutations: [
          Mutation.create({
            op: Op.Put,
            key: sender.encodeKey(key),
            value: new TextEncoder().encode(`${startVersion}`),
          }),
        ],
        primaryLock: sender.encodeKey(primary),
        startVersion,
        lockTtl,
        ...(mode === 'pessimistic' && {
          forUpdateTs: startVersion,
          pessimisticActions: [PrewriteRequest_PessimisticAction.DO_PESSIMISTIC_CHECK],
        }),
        ...(mode === 'async-commit' && {
          useAsyncCommit: true,
          secondaries: key === primary ? [sender.encodeKey(secondary)] : [],
        }),
      })
      if (mode === 'async-commit' && key === secondary && attempt.outcome === 'uncommitted') attempt.outcome = 'unknown'
      const response = await sender.send(key, tikvMethods.kvPrewrite, request)
      if (response?.errors.length !== 0) return false
      if (!minCommitTs.has(key)) minCommitTs.set(key, response.minCommitTs)
      const [first, second] = minCommitTs.values()
      // With async commit, the transaction is committed once the last prewrite succeeds. A `minCommitTs` of 0 means
      // that the store fell back to 2PC.
      if (first && second) {
        commitVersion = first
        if (second > first) commitVersion = second
        attempt.outcome = 'committed'
      }
      return true
    }
    const commit = (key: string) => async () => {
      commitVersion ??= await client.timestamp()
      if (attempt.outcome === 'uncommitted') attempt.outcome = 'unknown'
      const request = CommitRequest.create({ keys: [sender.encodeKey(key)], startVersion, commitVersion })
      const response = await sender.send(key, tikvMethods.kvCommit, request)
      if (response === undefined || response.error !== undefined) return false
      attempt.outcome = 'committed'
      return true
    }
    // The orphan lock simulates a lock left by a failed statement: its primary field names a key that is no longer the
    // transaction's primary.
    const locks = mode === 'pessimistic' ? [lock(orphan, secondary), ...keys.map((key) => lock(key, primary))] : []
    return [...locks, ...keys.map(prewrite), ...keys.map(commit)]
  }

  async check(client: TikvClient): Promise<string[]> {
    const allKeys = [...new Set(this.#attempts.flatMap(({ keys }) => keys))]
    const commits = new Map<string, Timestamp[]>()
    for (const key of allKeys) {
      // Resolve any remaining lock with a write, because a read may bypass the lock without resolving it.
      if ((await client.versions(key)).lock !== undefined) await client.txn((txn) => txn.put(key, 'last'))
      for (const { kind, startTs, commitTs } of (await client.versions(key)).versions) {
        const id = `${key} ${startTs}`
        if (kind === 'put') commits.set(id, [...(commits.get(id) ?? []), commitTs])
      }
    }
    return this.#attempts.flatMap(({ startTs, keys, mode, outcome }) => {
      const [first = [], second = []] = keys.map((key) => commits.get(`${key} ${startTs}`))
      const description = `${mode} transaction ${startTs} has commits [${first}] on ${keys[0]} and [${second}] on ${keys[1]}`
      if (first.length > 1 || `${first}` !== `${second}`) return [`not atomic: ${description}`]
      return outcome === (first.length === 0 ? 'committed' : 'uncommitted')
        ? [`expected the transaction to be ${outcome}, but ${description}`]
        : []
    })
  }
}
