import { randomBelow, type SeededRandom, sleep } from '@stratakv/core'
import { isOutcomeUnknown } from '../workload/failure.ts'
import type { ClientProcess, SimulatedCluster } from '../world/simulated-cluster.ts'
import { maxStallMs } from './settings.ts'

/** One key for each region. Transactions need PD for every operation, and leave versions behind for GC. */
const writers = [
  { key: 'r/a', mode: 'raw', valueBytes: 8192 },
  { key: 'r/b', mode: 'raw', valueBytes: 4096 },
  { key: 'r/c', mode: 'raw', valueBytes: 2048 },
  { key: 't/d', mode: 'txn', valueBytes: 300 },
] as const
type Writer = (typeof writers)[number]

export const splitKeys = ['r/b', 'r/c', 't/']
const meanPauseMs = 3000
/** About what the workload writes. */
export const loadBytesPerSecond = (1000 * writers.reduce((sum, { valueBytes }) => sum + valueBytes, 0)) / meanPauseMs

/**
 * Overwrites a few keys for ever, so that the data stays small while the logs grow. Each key has one client, which reads
 * it and writes the next version.
 */
export class Overwrites {
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly violations: string[] = []
  readonly #cluster: SimulatedCluster
  readonly #lastSuccess = new Map<Writer, { at: number; error?: unknown }>()
  #shouldStop = false
  #loops: Promise<void>[] = []

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
  }

  start(random: SeededRandom): void {
    this.#loops = writers.map((writer) =>
      this.#run(writer, this.#cluster.addClient(), random.fork(writer.key)).catch((error: unknown) => {
        this.violations.push(`the client of ${writer.key} failed unexpectedly: ${error}`)
      }),
    )
  }

  async stop(): Promise<void> {
    this.#shouldStop = true
    await Promise.all(this.#loops)
  }

  /** Describes a client that has made no progress for too long. */
  findStall(): string | undefined {
    const now = this.#cluster.clock.now()
    for (const [{ key }, { at, error }] of this.#lastSuccess)
      if (!this.#shouldStop && now - at > maxStallMs)
        return `the client of ${key} has made no progress for ${Math.round((now - at) / 1000)} s: ${error ?? 'no response'}`
    return undefined
  }

  async #run(writer: Writer, process: ClientProcess, random: SeededRandom): Promise<void> {
    const progress: { at: number; error?: unknown } = { at: this.#cluster.clock.now() }
    this.#lastSuccess.set(writer, progress)
    /** The versions that the key may have: the last acknowledged one, and all whose outcome is unknown. */
    let acknowledged = 0
    const undetermined = new Set<number>()
    const check = (value: Uint8Array | undefined) => {
      const found = value === undefined ? 0 : Buffer.from(value).readUInt32BE()
      if (found !== acknowledged && !undetermined.has(found))
        this.violations.push(`${writer.key} has version ${found}, but version ${acknowledged} was acknowledged`)
    }

    for (let version = 1; !this.#shouldStop; version++) {
      try {
        await replace(writer, process, versionedValue(version, writer.valueBytes, random), check)
        acknowledged = version
        this.counts.done++
        Object.assign(progress, { at: this.#cluster.clock.now(), error: undefined })
      } catch (error) {
        const isUnknown = isOutcomeUnknown(error)
        if (isUnknown) undetermined.add(version)
        this.counts[isUnknown ? 'unknown' : 'failed']++
        progress.error = error
      }
      await sleep(process.clock, meanPauseMs / 2 + randomBelow(random, meanPauseMs))
    }
  }
}

async function replace(
  { key, mode }: Writer,
  { client }: ClientProcess,
  value: Uint8Array,
  check: (previous: Uint8Array | undefined) => void,
): Promise<void> {
  if (mode === 'raw') {
    check(await client.raw.get(key))
    return client.raw.put(key, value)
  }
  await client.txn(async (txn) => {
    check(await txn.get(key))
    txn.put(key, value)
  })
}

/** The version, followed by bytes that the Raft log cannot compress. */
function versionedValue(version: number, sizeBytes: number, random: SeededRandom): Uint8Array {
  const value = Buffer.alloc(sizeBytes)
  for (let offset = 0; offset < sizeBytes; offset += 4)
    value.writeUInt32BE(offset === 0 ? version : random.uint32(), offset)
  return value
}
