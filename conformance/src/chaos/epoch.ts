import assert from 'node:assert/strict'
import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import type { ChannelSecurityOptions, Clock, SeededRandom, Timestamp } from '@stratakv/core'
import { poll, withTimeout } from '../poll.ts'
import { TimestampChecker } from '../timestamp-checker.ts'
import { findDifferences } from './checkers.ts'
import type { ClientWorkload, Progress } from './client-workload.ts'
import type { FinalState, State } from './history.ts'
import { Workloads } from './workloads.ts'

const clientCount = 4
/** More generations than one epoch can use. */
const generationsPerEpoch = 10_000
/**
 * Recovery timeout. It is generous, because it only has to detect a cluster that stays down, and must not expire on a
 * busy machine.
 */
export const maxRecoveryMs = 120_000

export interface EpochDeps {
  readonly pd: readonly string[]
  readonly security?: ChannelSecurityOptions | undefined
  readonly clock: Clock
  readonly random: SeededRandom
  readonly log: (line: string) => void
  readonly fail: (error: unknown) => void
  /** Creates the workloads of other clients than `@stratakv/client`. */
  readonly createClients?: (workloads: Workloads, epochNumber: number) => ClientWorkload[]
}

type ClientTarget = Pick<EpochDeps, 'pd' | 'security' | 'clock'>

/** Reads all raw and transactional keys of the default keyspace. No raw key may be written meanwhile. */
export async function readState(target: ClientTarget): Promise<State> {
  const { clock } = target
  await using client = await connectClient(target)
  const scan = async () => {
    const state = new Map<string, string>()
    for (const reader of [client.raw, await client.snapshot()])
      for await (const { key, value } of reader.scan({})) state.set(`${Buffer.from(key)}`, `${Buffer.from(value)}`)
    return state
  }
  const failure = 'the data could not be read'
  return await poll(clock, maxRecoveryMs, failure, () => withTimeout(clock, maxRecoveryMs, 'no response', scan()))
}

function connectClient({ pd, security, clock }: ClientTarget): Promise<TikvClient> {
  return poll(clock, maxRecoveryMs, 'no client connected', () =>
    connect({ pd, keyspace: 'DEFAULT', grpc: { ...(security && { security }) } }),
  )
}

/**
 * The time between two rollbacks of the whole cluster. Each epoch has its own clients, keys and history, because a
 * rollback takes acknowledged writes back. The keys of earlier epochs stay, and must not change.
 */
export class Epoch {
  readonly workloads: Workloads
  /** The data with which the epoch began. */
  readonly base: State
  clientWorkloads: readonly ClientWorkload[] = []
  longestRecoveryMs = 0
  timestampChecker: TimestampChecker | undefined
  finalState: FinalState | undefined
  readonly #deps: EpochDeps
  readonly #number: number
  readonly #clients: TikvClient[] = []
  #isClosed = false

  constructor(deps: EpochDeps, number: number, base: State) {
    this.#deps = deps
    this.#number = number
    this.base = base
    this.workloads = new Workloads(deps.clock, deps.random.fork(`epoch ${number}`), number * generationsPerEpoch)
  }

  async start(): Promise<void> {
    const { pd, security, clock, fail } = this.#deps
    this.#clients.push(...(await Promise.all(Array.from({ length: 1 + clientCount }, () => connectClient(this.#deps)))))
    this.workloads.recordChanges(this.#clients[0]!).catch((error) => this.#isClosed || fail(error))
    await this.#waitForStream(0n)
    this.clientWorkloads = this.#deps.createClients?.(this.workloads, this.#number) ?? []
    await Promise.all(this.clientWorkloads.map((workload) => workload.start()))
    this.workloads.start(this.#clients.slice(1), this.clientWorkloads.length > 0)
    this.timestampChecker = new TimestampChecker(pd, clock, 100, security)
  }

  /** Resolves when every key slot has taken a new write, every client has made progress, and the change stream has advanced. */
  async waitForRecovery(progress: Progress = 'each-mode-and-slot'): Promise<void> {
    const { clock, log } = this.#deps
    const [since, { lastCommitTs }] = [clock.now(), this.workloads]
    let lastFailure = 'none'
    await poll(clock, maxRecoveryMs, 'the cluster did not recover', () => {
      try {
        this.workloads.assertWritten(since)
        // A client that hangs can keep its locks alive, and so hold the stream back. It is the cause to report.
        for (const workload of this.clientWorkloads) workload.assertProgress(since, progress)
        this.workloads.assertDelivered(lastCommitTs)
      } catch (error) {
        lastFailure = (error as Error).message
        throw error
      }
    })
    this.longestRecoveryMs = Math.max(this.longestRecoveryMs, clock.now() - since)
    log(`recovered after ${Math.round(clock.now() - since)} ms; last failed check: ${lastFailure}`)
  }

  /** The data at a timestamp of this epoch, according to the change stream, which is checked against the history. */
  async stateAt(timestamp: Timestamp): Promise<State> {
    await this.#waitForStream(timestamp)
    const state = new Map(this.base)
    for (const { changes } of this.workloads.history.batches)
      for (const change of changes) if (change.timestamp <= timestamp) state.set(change.key, change.value)
    return state
  }

  /** Stops the workloads, and reads the final state. */
  async finish(): Promise<FinalState> {
    const { clock } = this.#deps
    const stopped = Promise.all([this.workloads.stop(), this.timestampChecker!.stop()])
    await Promise.all([
      withTimeout(clock, maxRecoveryMs, 'calls did not return', stopped),
      ...this.clientWorkloads.map((workload) =>
        withTimeout(clock, maxRecoveryMs, `calls of the ${workload.name} client did not return`, workload.finish()),
      ),
    ])
    const read = this.workloads.readFinalState(this.#clients[0]!, this.base)
    this.finalState = await withTimeout(clock, maxRecoveryMs, 'the final scan did not end', read)
    await this.#waitForStream(this.finalState.timestamp)
    const earlier = [...(await readState(this.#deps))].filter(([key]) => this.base.has(key))
    const [difference] = findDifferences(this.base, new Map(earlier))
    assert(difference === undefined, `a key of an earlier epoch has changed: ${difference}`)
    return this.finalState
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#clients.map((client) => client.close()))
  }

  #waitForStream(timestamp: Timestamp): Promise<void> {
    // Outages can follow each other without a recovery in between.
    return poll(this.#deps.clock, 2 * maxRecoveryMs, 'the change stream did not catch up', () =>
      this.workloads.assertDelivered(timestamp),
    )
  }
}
