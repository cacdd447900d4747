import assert from 'node:assert/strict'
import {
  BackoffExhaustedError,
  CallAbortedError,
  DeadlockError,
  KeyLockedError,
  type TikvClient,
  TransactionRolledBackError,
  UndeterminedCommitError,
  UndeterminedError,
  WriteConflictError,
} from '@stratakv/client'
import {
  type Clock,
  KiB,
  MiB,
  type Random,
  randomBelow,
  randomFraction,
  type SeededRandom,
  sleep,
  type Timestamp,
} from '@stratakv/core'
import {
  type ChaosHistory,
  type FinalState,
  type HistoryMark,
  keyOf,
  laneCount,
  parseList,
  type RecordedTxn,
  type RegisterOperation,
  type State,
  slotCount,
} from './history.ts'

const operationsPerGeneration = 1200
const txnsPerGeneration = 120
/** Maximum think time between a caller's operations. It keeps the workloads from saturating the CPU. */
const maxThinkMs = { register: 100, txn: 300, lanes: 1000 }
const timeoutMs = 20_000
const shortTimeoutMs = 1000
const maxBackoffMs = 3000

/** Errors that faults and contention can cause. Any other error is an anomaly. */
const expectedErrors = [
  BackoffExhaustedError,
  CallAbortedError,
  DeadlockError,
  KeyLockedError,
  TransactionRolledBackError,
  UndeterminedCommitError,
  UndeterminedError,
  WriteConflictError,
]

export const isExpectedError = (error: unknown) => expectedErrors.some((errorClass) => error instanceof errorClass)

const textOf = (bytes: Uint8Array | undefined) => Buffer.from(bytes ?? []).toString()
const listOf = (bytes: Uint8Array | undefined) => parseList(textOf(bytes))

/**
 * Runs the register and list-append workloads and a change stream consumer on the real client, and records their
 * history.
 */
export class Workloads {
  readonly history: ChaosHistory = { registers: [], txns: [], batches: [] }
  /** Failed calls by the name of their error. */
  readonly errorCounts: Record<string, number> = {}
  readonly unexpectedErrors: string[] = []
  readonly #clock: Clock
  readonly #random: SeededRandom
  readonly #firstGeneration: number
  /** Start time of the latest acknowledged write to each key slot (see `slotCount`), by its key in generation 0. */
  readonly #lastWriteStartedAt = new Map<string, number>()
  /** The last value that any caller observed in each register. It is the expected value of the next CAS. */
  readonly #lastSeen = new Map<string, string>()
  #operationCount = 0
  #txnCount = 0
  #lastCommitTs: Timestamp = 0n
  #isStopped = false
  #running: Promise<unknown> | undefined

  constructor(clock: Clock, random: SeededRandom, firstGeneration = 0) {
    this.#firstGeneration = firstGeneration
    this.#clock = clock
    this.#random = random
  }

  get lastCommitTs(): Timestamp {
    return this.#lastCommitTs
  }

  mark(): HistoryMark {
    const { registers, txns } = this.history
    const [lastRegisterId, lastTxnId] = [this.#operationCount, this.#txnCount]
    return { registerCount: registers.length, txnCount: txns.length, lastRegisterId, lastTxnId }
  }

  /**
   * Starts one caller of each workload on each client.
   * @param readsLanes also reads the lists of the client programs, and so resolves the async commit locks that
   * client-rust and client-java cannot
   */
  start(clients: readonly TikvClient[], readsLanes = false): void {
    this.#running = Promise.all(
      clients.flatMap((client, index) => [
        this.#repeat('register', index, (random, signal) => this.#runRegisterOperation(client, index, random, signal)),
        this.#repeat('txn', index, (random, signal) =>
          randomBelow(random, 5) === 0
            ? this.#runSnapshotRead(client, random, signal)
            : this.#runTxn(client, random, signal),
        ),
        readsLanes &&
          index % 2 === 0 &&
          this.#repeat('lanes', index, (random, signal) =>
            this.#runSnapshotRead(client, random, signal, randomBelow(random, laneCount)),
          ),
      ]),
    )
  }

  /** Begins a transaction in the history. Without `lane`, its keys are those that only `@stratakv/client` uses. */
  nextTxn(lane?: number): Pick<RecordedTxn, 'id' | 'minStartTs'> & { readonly keys: readonly string[] } {
    const id = ++this.#txnCount
    const generation = this.#firstGeneration + Math.floor(id / txnsPerGeneration / (lane === undefined ? 1 : laneCount))
    const keys = Array.from({ length: slotCount }, (_, slot) => keyOf('txn', slot, generation, lane))
    return { id, keys, minStartTs: this.#lastCommitTs }
  }

  recordTxn(txn: RecordedTxn): void {
    this.history.txns.push(txn)
    if (txn.commitTs !== undefined && txn.commitTs > this.#lastCommitTs) this.#lastCommitTs = txn.commitTs
  }

  /** Begins a register operation in the history. A CAS must replace `expected` with `written`, which is unique. */
  nextRegisterOperation(client: number, slot: number) {
    const id = ++this.#operationCount
    const key = keyOf('raw', slot, this.#firstGeneration + Math.floor(id / operationsPerGeneration))
    const invokedUs = this.#nowUs()
    const record = (result: Pick<RegisterOperation, 'outcome' | 'found' | 'written'>) => {
      this.history.registers.push({ client, key, ...result, invokedUs, returnedUs: this.#nowUs() })
      if (result.outcome !== 'unknown') this.#lastSeen.set(key, result.written ?? result.found)
    }
    return { key, expected: this.#lastSeen.get(key) ?? '', written: `v${id}`, record }
  }

  /** Resolves when no call is in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  /** Records the change stream. The stream never ends, so the promise can only reject. */
  async recordChanges(client: TikvClient): Promise<never> {
    const maxBufferBytes = randomBelow(this.#random.fork('changes'), 2) === 0 ? KiB(32) : MiB(64)
    for await (const { changes, checkpoint } of client.changes({ maxBufferBytes }).batches()) {
      const recorded = changes.map(({ key, value, timestamp }) => ({
        key: textOf(key),
        value: textOf(value),
        timestamp,
      }))
      this.history.batches.push({ changes: recorded, checkpoint })
    }
    throw new Error('the change stream ended')
  }

  /** @throws unless every key slot of both workloads has an acknowledged write that began at time `since` or later */
  assertWritten(since: number): void {
    for (const mode of ['raw', 'txn'] as const) {
      for (let slot = 0; slot < slotCount; slot++) {
        assert(
          (this.#lastWriteStartedAt.get(keyOf(mode, slot, 0)) ?? -1) >= since,
          `no write to ${mode}${slot}/ succeeded`,
        )
      }
    }
  }

  /** @throws unless the change stream has reached `timestamp` */
  assertDelivered(timestamp: Timestamp): void {
    const checkpoint = this.history.batches.at(-1)?.checkpoint ?? -1n
    assert(checkpoint >= timestamp, `the change stream is at ${checkpoint}, before ${timestamp}`)
  }

  /**
   * Scans all keys that are not in `base`. The register reads are added to the history, so that a lost final write shows up as a
   * linearizability violation.
   */
  async readFinalState(client: TikvClient, base: State): Promise<FinalState> {
    const invokedUs = this.#nowUs()
    const registers = new Map(this.history.registers.map(({ key }) => [key, '']))
    for await (const { key, value } of client.raw.scan({ prefix: 'raw' }))
      if (!base.has(textOf(key))) registers.set(textOf(key), textOf(value))
    for (const [key, found] of registers) {
      this.history.registers.push({ client: 0, key, outcome: 'read', found, invokedUs, returnedUs: this.#nowUs() })
    }
    const snapshot = await client.snapshot()
    const lists = new Map<string, number[]>()
    for await (const { key, value } of snapshot.scan({ prefix: 'txn' }))
      if (!base.has(textOf(key))) lists.set(textOf(key), listOf(value))
    return { timestamp: snapshot.timestamp, registers, lists }
  }

  async #repeat(
    name: keyof typeof maxThinkMs,
    index: number,
    operation: (random: Random, signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const random = this.#random.fork(`${name} ${index}`)
    while (!this.#isStopped) {
      const abort = new AbortController()
      // A few calls get a tiny timeout, so that they are aborted in flight. Half of the register callers use a short
      // timeout, so that during an outage they move on to other regions instead of blocking on an unavailable one.
      const defaultTimeoutMs = name === 'register' && index % 2 === 1 ? shortTimeoutMs : timeoutMs
      const callTimeoutMs = randomBelow(random, 50) === 0 ? randomBelow(random, 20) : defaultTimeoutMs
      const startedAt = this.#clock.now()
      let backoffMs = 0
      const timer = this.#clock.after(callTimeoutMs, () => abort.abort())
      try {
        await operation(random, abort.signal)
      } catch (error) {
        // Without a backoff, transactions on a busy machine mostly abort each other and rarely commit.
        if (name === 'txn') backoffMs = Math.min(3 * (this.#clock.now() - startedAt), maxBackoffMs)
        const errorName = (error as Error).name
        this.errorCounts[errorName] = (this.errorCounts[errorName] ?? 0) + 1
        if (!isExpectedError(error)) {
          this.unexpectedErrors.push(`${name} at ${(this.#clock.now() / 1000).toFixed(3)} s: ${error}`)
        }
      }
      timer.cancel()
      await sleep(this.#clock, randomFraction(random) * (maxThinkMs[name] + backoffMs))
    }
  }

  /**
   * Runs one register operation. Writes use CAS with unique values instead of plain puts, because the client may
   * execute a put twice. That behavior is documented, but it is not linearizable.
   */
  async #runRegisterOperation(
    { raw }: TikvClient,
    clientIndex: number,
    random: Random,
    signal: AbortSignal,
  ): Promise<void> {
    const [slot, startedAt] = [randomBelow(random, slotCount), this.#clock.now()]
    const { key, expected: found, written, record } = this.nextRegisterOperation(clientIndex, slot)
    if (randomBelow(random, 3) !== 0) {
      const readFrom = randomBelow(random, 3) === 0 ? 'follower' : 'leader'
      return record({ outcome: 'read', found: textOf(await raw.get(key, { readFrom, signal })) })
    }
    try {
      const result = await raw.compareAndSwap(key, { previous: found || undefined, value: written }, { signal })
      if (!result.swapped) return record({ outcome: 'read', found: textOf(result.previous) })
      record({ outcome: 'swapped', found, written })
      this.#lastWriteStartedAt.set(keyOf('raw', slot, 0), startedAt)
    } catch (error) {
      if (error instanceof UndeterminedError) record({ outcome: 'unknown', found, written })
      throw error
    }
  }

  /** Reads all lists of a generation from followers, half of the time as a stale read. */
  async #runSnapshotRead(client: TikvClient, random: Random, signal: AbortSignal, lane?: number): Promise<void> {
    const { id, keys, minStartTs } = this.nextTxn(lane)
    const isStale = randomBelow(random, 2) === 0
    const snapshot = await client.snapshot({ readFrom: 'follower', signal, ...(isStale && { ageMs: 1500 }) })
    const values = await snapshot.batchGet(keys, { signal })
    const reads = new Map(keys.map((key, index) => [key, listOf(values[index])]))
    this.recordTxn({
      id,
      startTs: snapshot.timestamp,
      minStartTs: isStale ? 0n : minStartTs,
      outcome: 'committed',
      reads,
      appends: new Map(),
    })
  }

  async #runTxn(client: TikvClient, random: Random, signal: AbortSignal): Promise<void> {
    const { id, keys, minStartTs } = this.nextTxn()
    const slots = new Set([
      id % slotCount,
      ...Array.from({ length: randomBelow(random, 3) }, () => randomBelow(random, slotCount)),
    ])
    const startedAt = this.#clock.now()
    const mode = randomBelow(random, 3) === 0 ? 'pessimistic' : 'optimistic'
    const txn = await client.begin({
      mode,
      asyncCommit: randomBelow(random, 2) === 0,
      onePhaseCommit: randomBelow(random, 2) === 0,
      signal,
    })
    const [reads, appends] = [new Map<string, number[]>(), new Map<string, number>()]
    const record = (result: Pick<RecordedTxn, 'outcome' | 'commitTs'>) =>
      this.recordTxn({ id, startTs: txn.startTs, minStartTs, reads, appends, ...result })
    try {
      // Locking reads can see newer data than the snapshot, so only the writes of pessimistic transactions are
      // recorded and checked.
      if (mode === 'optimistic') {
        const readKeys = keys.filter((_, slot) => slots.has(slot) || randomBelow(random, 4) === 0)
        for (const [index, value] of (await txn.batchGet(readKeys, { signal })).entries())
          reads.set(readKeys[index]!, listOf(value))
      }
      for (const slot of slots) {
        const key = keys[slot]!
        const list = 'getForUpdate' in txn ? listOf(await txn.getForUpdate(key, { signal })) : reads.get(key)!
        txn.put(key, [...list, id].join())
        appends.set(key, 1)
      }
      const commitTs = (await txn.commit({ signal }))!
      record({ outcome: 'committed', commitTs })
      for (const slot of slots) this.#lastWriteStartedAt.set(keyOf('txn', slot, 0), startedAt)
    } catch (error) {
      record({ outcome: error instanceof UndeterminedCommitError ? 'unknown' : 'aborted' })
      if (txn.state === 'active') await txn.rollback()
      throw error
    }
  }

  #nowUs(): number {
    return Math.round(this.#clock.now() * 1000)
  }
}
