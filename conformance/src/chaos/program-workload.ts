import assert from 'node:assert/strict'
import { type Clock, type Random, randomBelow, randomFraction, type SeededRandom, sleep } from '@stratakv/core'
import { pick } from '../pick.ts'
import type { ClientWorkload, Progress } from './client-workload.ts'
import { laneCount, parseList, slotCount } from './history.ts'
import type { ProgramClient } from './program-client.ts'
import type { Workloads } from './workloads.ts'

export interface TxnMode {
  readonly lock: 'optimistic' | 'pessimistic' | 'fair'
  readonly commit: '2pc' | 'async' | '1pc' | 'async+1pc'
}

export interface ProgramWorkloadDeps {
  readonly client: ProgramClient
  /** Has the keys and the history, which all clients share. */
  readonly workloads: Workloads
  readonly clock: Clock
  readonly random: SeededRandom
}

/**
 * Operations start at a fixed average rate, however long earlier ones take. So the load is low while the cluster is
 * healthy, and a fault meets many writers in all stages of a commit.
 */
const pacing = {
  txn: { meanIntervalMs: 300, maxInFlight: 80 },
  raw: { meanIntervalMs: 400, maxInFlight: 4 },
}
/**
 * The limit on operations in flight starts here, rises by one with each success, and falls by one with each failure. On
 * a cold JVM or a busy machine, many transactions in flight slow each other down until their locks expire, and then roll
 * each other back long after the fault has ended.
 */
const minInFlight = 4
/**
 * An operation that has taken this long counts only against the maximum. client-java retries a read from a merged region
 * for a minute or more, and a few such reads would otherwise keep all other transactions from starting.
 */
const stalledAfterMs = 10_000
/** One in so many operations is followed by a burst of `burstSize` more. */
const burstOdds = 40
const burstSize = 16
/** Two such values exceed 16 KiB, at which clients split the prewrite of one region into several requests. */
const largePaddingBytes = 9000
/**
 * The first lanes never have a pessimistic lock, and a client without pessimistic transactions uses only those. That is
 * client-java, which loops forever once it has rolled back such a lock: see docs/compat.md.
 */
const optimisticLaneCount = 6

/** Runs the list-append and register workloads on a client program. */
export class ProgramWorkload implements ClientWorkload {
  readonly name: string
  readonly modes: readonly string[]
  readonly counts: Record<string, number>
  readonly anomalies = []
  readonly #txnModes: readonly TxnMode[]
  readonly #deps: ProgramWorkloadDeps
  /** For each kind of operation, the latest start of one that has succeeded. */
  readonly #lastSuccessStartedAt = new Map<string, number>()
  #isStopped = false
  #running: Promise<unknown> | undefined

  constructor(name: string, txnModes: readonly TxnMode[], deps: ProgramWorkloadDeps) {
    this.name = name
    this.#txnModes = txnModes
    this.#deps = deps
    this.modes = [...txnModes.map(nameOf), 'raw']
    this.counts = Object.fromEntries([...this.modes, 'failed', 'unknown'].map((key) => [key, 0]))
  }

  async start(): Promise<void> {
    await this.#deps.client.waitUntilReady()
    this.#running = Promise.all([
      this.#repeat('txn', (random) => this.#runTxn(random)),
      this.#repeat('raw', (random) => this.#runRegisterOperation(random)),
    ])
  }

  assertProgress(since: number, progress: Progress): void {
    const kinds = ['txn write', 'raw write']
    if (progress === 'each-mode-and-slot') {
      kinds.push(...this.#txnModes.map(writeInMode))
      for (let slot = 0; slot < slotCount; slot++)
        kinds.push(operationOnSlot('txn', slot), operationOnSlot('raw', slot))
    }
    for (const kind of kinds)
      assert((this.#lastSuccessStartedAt.get(kind) ?? -1) >= since, `no ${kind} of the ${this.name} client succeeded`)
  }

  async finish(): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async close(): Promise<void> {
    this.#isStopped = true
    await this.#deps.client.close()
    await this.#running
  }

  /** @param operation resolves to the key of `counts` that it has earned, if any */
  async #repeat(api: keyof typeof pacing, operation: (random: Random) => Promise<string | undefined>): Promise<void> {
    const { clock } = this.#deps
    const random = this.#deps.random.fork(api)
    const { meanIntervalMs, maxInFlight } = pacing[api]
    /** The start time of each operation. */
    const inFlight = new Map<Promise<void>, number>()
    let limit = minInFlight
    const hasRoom = () =>
      inFlight.size < maxInFlight &&
      [...inFlight.values()].filter((startedAt) => clock.now() - startedAt < stalledAfterMs).length < limit
    while (!this.#isStopped) {
      const wanted = 1 + (randomBelow(random, burstOdds) === 0 ? burstSize : 0)
      for (let count = 0; count < wanted && hasRoom(); count++) {
        const running = operation(random).then((result) => {
          inFlight.delete(running)
          if (result !== undefined) this.counts[result]!++
          const hasFailed = result === 'failed' || result === 'unknown'
          limit = hasFailed ? Math.max(limit - 1, minInFlight) : Math.min(limit + 1, maxInFlight)
        })
        inFlight.set(running, clock.now())
      }
      await sleep(clock, 2 * meanIntervalMs * randomFraction(random))
    }
    await Promise.all(inFlight.keys())
  }

  async #runTxn(random: Random): Promise<string> {
    const { client, workloads, clock } = this.#deps
    const startedAt = clock.now()
    const mode = pick(random, this.#txnModes)
    const { id, keys, minStartTs } = workloads.nextTxn(this.#pickLane(random, mode))
    const slots = Array.from({ length: 1 + randomBelow(random, 3) }, () => randomBelow(random, slotCount))
    const written = keys.filter((_, slot) => slots.includes(slot))
    // Locking reads can see newer data than the snapshot, so only the reads of optimistic transactions are checked.
    const isOptimistic = mode.lock === 'optimistic'
    const used = [
      ...written,
      ...keys.filter((key) => isOptimistic && !written.includes(key) && randomBelow(random, 4) === 0),
    ]
    const padding = randomBelow(random, 4) === 0 ? largePaddingBytes : 0
    const { outcome, results } = await client.request(
      `${id}`,
      'append',
      mode.lock,
      mode.commit,
      padding,
      written.length,
      ...used,
    )
    const txn = { id, client: `${this.name} ${nameOf(mode)}`, appends: new Map(written.map((key) => [key, 1])) }
    if (outcome !== 'ok') {
      const unread = { startTs: 0n, minStartTs: 0n, reads: new Map() }
      workloads.recordTxn({ ...txn, ...unread, outcome: outcome === 'failed' ? 'aborted' : 'unknown' })
      return outcome
    }
    const [startTs, commitTs] = results.slice(0, 2).map(BigInt) as [bigint, bigint]
    const reads = new Map(isOptimistic ? used.map((key, index) => [key, parseList(results[2 + index]!)]) : [])
    workloads.recordTxn({ ...txn, outcome: 'committed', startTs, minStartTs, commitTs, reads })
    this.#recordSuccess(startedAt, 'txn write', writeInMode(mode), ...slots.map((slot) => operationOnSlot('txn', slot)))
    return nameOf(mode)
  }

  #pickLane(random: Random, { lock }: TxnMode): number {
    if (lock !== 'optimistic') return optimisticLaneCount + randomBelow(random, laneCount - optimisticLaneCount)
    const hasPessimisticMode = this.#txnModes.some((mode) => mode.lock !== 'optimistic')
    return randomBelow(random, hasPessimisticMode ? laneCount : optimisticLaneCount)
  }

  async #runRegisterOperation(random: Random): Promise<string | undefined> {
    const { client, workloads, clock } = this.#deps
    const [startedAt, slot] = [clock.now(), randomBelow(random, slotCount)]
    const { key, expected, written, record } = workloads.nextRegisterOperation(0, slot)
    if (randomBelow(random, 2) === 0) {
      const { outcome, results } = await client.request(written, 'get', key)
      if (outcome !== 'ok') return 'failed'
      record({ outcome: 'read', found: results[0]! })
      this.#recordSuccess(startedAt, operationOnSlot('raw', slot))
      return undefined
    }
    const { outcome, results } = await client.request(written, 'cas', key, expected, written)
    // These clients send a CAS again if its response is lost. So a failed comparison may follow a successful one.
    const isSwapped = outcome === 'ok' && results[0] === 'true'
    record({ outcome: isSwapped ? 'swapped' : 'unknown', found: expected, written })
    if (outcome !== 'ok') return outcome
    this.#recordSuccess(startedAt, operationOnSlot('raw', slot), ...(isSwapped ? ['raw write'] : []))
    return isSwapped ? 'raw' : undefined
  }

  #recordSuccess(startedAt: number, ...kinds: string[]): void {
    for (const kind of kinds)
      this.#lastSuccessStartedAt.set(kind, Math.max(this.#lastSuccessStartedAt.get(kind) ?? -1, startedAt))
  }
}

function writeInMode(mode: TxnMode): string {
  return `${nameOf(mode)} write`
}

function operationOnSlot(api: 'txn' | 'raw', slot: number): string {
  return `${api} operation on slot ${slot}`
}

function nameOf({ lock, commit }: TxnMode): string {
  return `${lock}/${commit}`
}
