import {
  type BaseTransaction,
  ClientError,
  KeyLockedError,
  type PessimisticTransaction,
  type Transaction,
  UndeterminedCommitError,
} from '@stratakv/client'
import { type Clock, type Rpc, randomBelow, randomFraction, systemClock, type Timestamp } from '@stratakv/core'
import { type SeededRandom, seededRandom, simulatedClock } from '@stratakv/testkit'
import type { History, HistoryTxn } from '@stratakv/testkit/internal'
import { encodeBytes } from '@stratakv/wasm'
import { connectClient, type TestClient } from './connect-client.ts'
import { UnreliableLink } from './injected-faults.ts'
import { openTestCluster, type TestCluster } from './test-cluster.ts'

export interface SimulationOptions {
  readonly clientCount: number
  readonly txnsPerClient: number
  /** Longest pause between two transactions of a client. Short pauses lead to more conflicts. */
  readonly maxThinkMs: number
  /** Probability that a call fails. */
  readonly faultProbability: number
  /** Probability that a client crashes during a transaction. */
  readonly crashProbability: number
  /** Fraction of transactions that are pessimistic. */
  readonly pessimisticProbability: number
  /** Whether the store serves async commit and one-phase commit. */
  readonly allowsAsyncCommit: boolean
  /** Plants a bug from planted-bugs.ts between the clients and the store. */
  readonly plant?: (rpc: Rpc) => Rpc
}

export interface SimulationResult {
  readonly history: History
  /** Sum of all accounts, as each transaction that read them saw it, and at the end of the run. */
  readonly bankTotals: readonly number[]
  /** Transactions that began after another was acknowledged, but with a smaller timestamp. */
  readonly staleStarts: readonly string[]
  /** Locks that remained after all transactions had ended. */
  readonly locksLeft: number
  readonly stats: {
    readonly committed: number
    readonly aborted: number
    readonly unknown: number
    readonly passedMs: number
  }
}

export const bankTotal = 100
const accountCount = 5
const listCount = 6
const accountKey = (index: number) => `bank/${index}`
const accountKeys = Array.from({ length: accountCount }, (_, index) => accountKey(index))
const listKey = (index: number) => `list/${index}`
/** Longest simulated time of one run. */
const maxRunMs = 3_600_000

/** Derives the options of a run from its seed. Some runs have no faults at all, others have many. */
export function drawOptions(
  seed: number,
  { allowsAsyncCommit }: { readonly allowsAsyncCommit: boolean },
): SimulationOptions {
  const random = seededRandom(seed).fork('options')
  const clientCount = 2 + randomBelow(random, 4)
  return {
    clientCount,
    txnsPerClient: Math.ceil(48 / clientCount),
    maxThinkMs: [5, 50, 500][randomBelow(random, 3)]!,
    faultProbability: [0, 0.02, 0.08, 0.2][randomBelow(random, 4)]!,
    crashProbability: [0, 0.1, 0.3][randomBelow(random, 3)]!,
    pessimisticProbability: [0, 0.5, 1][randomBelow(random, 3)]!,
    allowsAsyncCommit,
  }
}

/**
 * Runs one cluster and several clients in simulated time. The seed determines transactions, faults, crashes and splits.
 */
export async function simulate(seed: number, options: SimulationOptions): Promise<SimulationResult> {
  const random = seededRandom(seed)
  const clock = simulatedClock()
  const cluster = await openTestCluster({ clock, random: random.fork('cluster') }, options)
  const run = new Simulation(cluster, clock, random, options)
  try {
    return await clock.settle(run.run(), maxRunMs)
  } finally {
    await clock.settle(run.close(), maxRunMs)
  }
}

/** Like {@link simulate}, but over real connections and in real time. A seed therefore does not reproduce the order of events. */
export async function simulateOverGrpc(seed: number, options: SimulationOptions): Promise<SimulationResult> {
  const random = seededRandom(seed)
  const clock = systemClock()
  const cluster = await openTestCluster({ clock, random: random.fork('cluster') }, { ...options, overGrpc: true })
  const run = new Simulation(cluster, clock, random, options)
  try {
    return await run.run()
  } finally {
    await run.close()
  }
}

class Simulation {
  readonly #cluster: TestCluster
  readonly #clock: Clock
  readonly #random: SeededRandom
  readonly #options: SimulationOptions
  readonly #txns: HistoryTxn[] = []
  readonly #bankTotals: number[] = []
  readonly #staleStarts: string[] = []
  readonly #clients = new Set<TestClient>()
  readonly #links = new Set<UnreliableLink>()
  #clientCount = 0
  #lastId = 0
  #lastAcknowledged: Timestamp = 0n
  #isOver = false

  constructor(cluster: TestCluster, clock: Clock, random: SeededRandom, options: SimulationOptions) {
    this.#cluster = cluster
    this.#clock = clock
    this.#random = random
    this.#options = options
  }

  async run(): Promise<SimulationResult> {
    const first = this.#connect(this.#random.fork('first'), { isReliable: true })
    await first.client.txn((txn) => txn.put(accountKey(0), String(bankTotal)))
    const workers = Array.from({ length: this.#options.clientCount }, (_, index) => this.#work(`worker ${index}`))
    const splitting = this.#splitAndMerge(this.#random.fork('splits'))
    await Promise.all(workers)
    this.#isOver = true
    await splitting
    for (const link of this.#links) link.heal()
    return this.#check(first)
  }

  async close(): Promise<void> {
    for (const { client } of this.#clients) await client.close()
    await this.#cluster.close()
  }

  async #check({ client }: TestClient): Promise<SimulationResult> {
    const snapshot = await client.snapshot()
    const finalLists = new Map<string, readonly number[]>()
    for await (const { key, value } of snapshot.scan({ prefix: 'list/' })) finalLists.set(textOf(key), idsOf(value))
    this.#bankTotals.push(await totalOf(snapshot.scan({ prefix: 'bank/' })))
    // Locks of dead clients can be resolved only after their time to live.
    let left = await client.resolveLocksBefore(await client.timestamp())
    for (let waits = 0; left.aliveCount > 0 && waits < 60; waits++) {
      await this.#pause(1000)
      left = await client.resolveLocksBefore(await client.timestamp())
    }
    const again = await client.snapshot()
    for await (const { key, value } of again.scan({ prefix: 'list/' })) {
      if (textOf(value) !== (finalLists.get(textOf(key)) ?? []).join(',')) {
        // Resolving locks may have committed transactions of unknown outcome. The checker needs the state after that.
        finalLists.set(textOf(key), idsOf(value))
      }
    }
    this.#bankTotals.push(await totalOf(again.scan({ prefix: 'bank/' })))
    const count = (outcome: HistoryTxn['outcome']) => this.#txns.filter((txn) => txn.outcome === outcome).length
    return {
      history: { txns: this.#txns, finalLists },
      bankTotals: this.#bankTotals,
      staleStarts: this.#staleStarts,
      locksLeft: left.aliveCount,
      stats: {
        committed: count('committed'),
        aborted: count('aborted'),
        unknown: count('unknown'),
        passedMs: this.#clock.now(),
      },
    }
  }

  #connect(random: SeededRandom, { isReliable }: { readonly isReliable: boolean }): TestClient {
    const clock = this.#clock
    const planted = isReliable ? undefined : this.#options.plant
    const inner = this.#cluster.connect()
    const link = new UnreliableLink(
      planted === undefined ? inner : planted(inner),
      { clock },
      {
        random: random.fork('faults'),
        probability: isReliable ? 0 : this.#options.faultProbability,
        regions: () => this.#cluster.kv.regions,
      },
    )
    if (isReliable) link.heal()
    this.#links.add(link)
    const client = connectClient(this.#cluster, link, { clock, random: random.fork(`client ${this.#clientCount++}`) })
    this.#clients.add(client)
    return client
  }

  async #work(name: string): Promise<void> {
    const random = this.#random.fork(name)
    let client = this.#connect(random, { isReliable: false })
    for (let done = 0; done < this.#options.txnsPerClient; done++) {
      await this.#pause(randomBelow(random, this.#options.maxThinkMs + 1))
      const dies = randomFraction(random) < this.#options.crashProbability
      const death = new AbortController()
      if (dies) client.link.dieAfter(randomBelow(random, 12), () => death.abort())
      await this.#transact(client, random, death.signal)
      if (!dies) continue
      // The client may have made fewer calls than its crash needed, so it is disconnected now.
      client.link.dieAfter(0, () => {})
      client = this.#connect(random.fork(`after ${done}`), { isReliable: false })
    }
  }

  /** Runs one random transaction and adds it to the history. */
  async #transact({ client }: TestClient, random: SeededRandom, death: AbortSignal): Promise<void> {
    const acknowledged = this.#lastAcknowledged
    const locksFirst = randomFraction(random) < this.#options.pessimisticProbability
    let txn: BaseTransaction
    let operate: (seen: Footprint) => Promise<void>
    try {
      if (locksFirst) {
        const begun = await client.begin({ mode: 'pessimistic', signal: death })
        txn = begun
        operate = (seen) => this.#operateLocking(begun, seen, random, death)
      } else {
        const begun = await client.begin({ signal: death })
        txn = begun
        operate = (seen) => this.#operate(begun, seen, random, death)
      }
    } catch {
      return
    }
    const id = ++this.#lastId
    if (txn.startTs < acknowledged) {
      this.#staleStarts.push(`transaction ${id} starts at ${txn.startTs}, after ${acknowledged} was acknowledged`)
    }
    const seen = new Footprint(id)
    let outcome: HistoryTxn['outcome'] = 'aborted'
    let commitTs: Timestamp | undefined
    try {
      await operate(seen)
      commitTs = await txn.commit({ signal: death })
      outcome = 'committed'
      if (commitTs !== undefined && commitTs > this.#lastAcknowledged) this.#lastAcknowledged = commitTs
    } catch (error) {
      if (error instanceof UndeterminedCommitError) outcome = 'unknown'
      else if (!(error instanceof ClientError)) throw error
      await txn.rollback().catch(() => {})
    }
    // A client that crashed cannot report an outcome.
    if (death.aborted) {
      outcome = 'unknown'
      commitTs = undefined
    }
    // A pessimistic transaction here reads only keys that it locks by commit time, so if it commits it has seen all
    // earlier commits. Otherwise it may have lost its locks, and its reads need not be consistent.
    const isSure = !locksFirst || commitTs !== undefined
    if (isSure) this.#bankTotals.push(...seen.bankTotals)
    else seen.reads.clear()
    this.#txns.push({
      id,
      startTs: locksFirst && commitTs !== undefined ? commitTs - 1n : txn.startTs,
      outcome,
      ...(commitTs === undefined ? {} : { commitTs }),
      reads: seen.reads,
      appends: seen.appends,
    })
  }

  async #operate(txn: Transaction, seen: Footprint, random: SeededRandom, signal: AbortSignal): Promise<void> {
    const stepCount = 1 + randomBelow(random, 4)
    for (let step = 0; step < stepCount; step++) {
      if (randomBelow(random, 3) === 0) await this.#pause(randomBelow(random, 50))
      const key = listKey(randomBelow(random, listCount))
      switch (randomBelow(random, 8)) {
        case 0:
          await this.#transfer(txn, random, signal)
          break
        case 1:
          this.#bankTotals.push(
            await totalOf(txn.scan({ prefix: 'bank/' }, { signal, pageSize: 1 + randomBelow(random, 4) })),
          )
          break
        case 2: {
          const scan = randomBelow(random, 2) === 0 ? txn.scan : txn.reverseScan
          const found = new Map<string, Uint8Array>()
          const options = { signal, pageSize: 1 + randomBelow(random, 4) }
          for await (const pair of scan.call(txn, { prefix: 'list/' }, options)) found.set(textOf(pair.key), pair.value)
          for (let index = 0; index < listCount; index++) seen.read(listKey(index), found.get(listKey(index)))
          break
        }
        case 3: {
          const keys = Array.from({ length: listCount }, (_, index) => listKey(index))
          const values = await txn.batchGet(keys, { signal })
          for (const [index, value] of values.entries()) seen.read(keys[index]!, value)
          break
        }
        case 4:
          seen.read(key, await txn.get(key, { signal }))
          if (randomBelow(random, 2) === 0) txn.lock(key)
          break
        default: {
          const value = await txn.get(key, { signal })
          seen.read(key, value)
          txn.put(key, seen.append(key, value))
        }
      }
    }
  }

  async #operateLocking(
    txn: PessimisticTransaction,
    seen: Footprint,
    random: SeededRandom,
    signal: AbortSignal,
  ): Promise<void> {
    const stepCount = 1 + randomBelow(random, 4)
    for (let step = 0; step < stepCount; step++) {
      if (randomBelow(random, 3) === 0) await this.#pause(randomBelow(random, 50))
      const options = { signal, lockWaitTimeoutMs: [0, 100, 20_000][randomBelow(random, 3)]! }
      try {
        switch (randomBelow(random, 7)) {
          case 6: {
            // This key is not locked. The commit checks that the list has not changed.
            const key = listKey(randomBelow(random, listCount))
            const value = await txn.get(key, { signal })
            seen.read(key, value)
            txn.put(key, seen.append(key, value))
            break
          }
          case 0:
            await txn.lock(accountKeys, options)
            await this.#transfer(txn, random, signal)
            break
          case 1:
            seen.bankTotals.push(
              (await txn.lock(accountKeys, options)).reduce((total, value) => total + Number(textOf(value)), 0),
            )
            break
          default: {
            const keys = Array.from({ length: 1 + randomBelow(random, 3) }, () =>
              listKey(randomBelow(random, listCount)),
            )
            const values = await txn.lock(keys, options)
            for (const [index, key] of keys.entries()) seen.read(key, values[index])
            for (const key of new Set(keys)) {
              if (randomBelow(random, 3) > 0) txn.put(key, seen.append(key, await txn.get(key, { signal })))
            }
          }
        }
      } catch (error) {
        // The transaction can continue without these keys.
        if (!(error instanceof KeyLockedError)) throw error
      }
    }
  }

  /** Moves money between two accounts. An account without money is deleted, so that the run has deletions and insertions too. */
  async #transfer(txn: BaseTransaction, random: SeededRandom, signal: AbortSignal): Promise<void> {
    const from = randomBelow(random, accountCount)
    const to = (from + 1 + randomBelow(random, accountCount - 1)) % accountCount
    const [held, receiving] = await txn.batchGet([accountKey(from), accountKey(to)], { signal })
    const balance = Number(textOf(held))
    if (balance === 0) return
    const amount = 1 + randomBelow(random, balance)
    if (amount === balance) txn.delete(accountKey(from))
    else txn.put(accountKey(from), String(balance - amount))
    if (receiving === undefined) txn.insert(accountKey(to), String(amount))
    else txn.put(accountKey(to), String(Number(textOf(receiving)) + amount))
  }

  async #splitAndMerge(random: SeededRandom): Promise<void> {
    const boundaries = [
      ...Array.from({ length: accountCount }, (_, index) => accountKey(index)),
      ...Array.from({ length: listCount }, (_, index) => listKey(index)),
    ].map((key) => encodeBytes(new TextEncoder().encode(key)))
    while (!this.#isOver) {
      await this.#pause(randomBelow(random, 1500))
      const key = boundaries[randomBelow(random, boundaries.length)]!
      if (randomBelow(random, 3) === 0) await this.#cluster.kv.mergeAt(key)
      else await this.#cluster.kv.splitAt(key)
    }
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#clock.after(delayMs, resolve)
    })
  }
}

/** The lists that one transaction has read and changed. */
class Footprint {
  readonly reads = new Map<string, readonly number[]>()
  readonly appends = new Map<string, number>()
  /** Sums of all accounts, as a pessimistic transaction saw them. */
  readonly bankTotals: number[] = []
  readonly #id: number

  constructor(id: number) {
    this.#id = id
  }

  /**
   * Records a read. Reads of a list that this transaction has changed are left out, because they show its own change.
   */
  read(key: string, value: Uint8Array | undefined): void {
    if (!this.appends.has(key) && !this.reads.has(key)) this.reads.set(key, idsOf(value))
  }

  /** Records an append, and returns the list with this transaction's id at its end. */
  append(key: string, value: Uint8Array | undefined): string {
    this.appends.set(key, (this.appends.get(key) ?? 0) + 1)
    return [...idsOf(value), this.#id].join(',')
  }
}

async function totalOf(pairs: AsyncIterable<{ readonly value: Uint8Array }>): Promise<number> {
  let total = 0
  for await (const { value } of pairs) total += Number(textOf(value))
  return total
}

function textOf(value: Uint8Array | undefined): string {
  return value === undefined ? '' : new TextDecoder().decode(value)
}

function idsOf(value: Uint8Array | undefined): number[] {
  const text = textOf(value)
  return text === '' ? [] : text.split(',').map(Number)
}
