import {
  type Clock,
  GiB,
  InvalidArgumentError,
  MiB,
  NoSpaceError,
  type RaftLogChange,
  type RegionId,
} from '@stratakv/core'
import { assert, checksInvariants, raftLogBatchTooLargeError } from '@stratakv/core/internal'
import { checkNotReserved } from './atomic-group.ts'
import type { LogBatchWriter } from './format/batch-writer.ts'
import { syncMarkerRegionId } from './format/sync-marker.ts'
import type { RaftEngineListener } from './listener.ts'
import type { MemTables } from './memtables.ts'
import type { RaftEngineMetrics } from './metrics.ts'
import type { LogRange } from './pending-log-ranges.ts'
import type { PipeLog } from './pipe-log.ts'
import { PipelinePolicy } from './pipeline-policy.ts'
import type { Poison } from './poison.ts'
import { storedNextIndex, type TailAppend } from './tail-append.ts'
import { type Write, WriteGroup } from './write-group.ts'

// The write pipeline. One group is in steps 2 and 3 while the next is in step 1:
//
// 1. Assemble: validate each waiting write against the log range that its region will have after all earlier writes,
//    including those in flight, and encode it.
// 2. Write: rotate the file if it is full, append the group, and sync if any of its writes asks for that.
// 3. Apply the group to the memtables, which makes it readable.
// 4. Acknowledge its writes.
//
// Invariants:
// - The file and the memtables receive writes in call order, so recovery rebuilds the state that readers saw.
// - Files rotate only between groups, so all files but the active one are fully applied. Purging relies on that.
// - If a group fails, the next one is assembled again, because its validation assumed success. The failed writes are
//   retried one by one, so that a bad write does not fail the others, unless the engine is poisoned.

/** Maximum size of a write group; the last write added may exceed it. Bounds the queueing delay of later writes. */
const maxGroupBytes = MiB(4)

/** Limit for the payload of one write: half of what a batch can hold. It keeps every offset in a file within 32 bits. */
const maxWriteBytes = GiB(1)

/**
 * Number of microtask ticks that a new group waits for more writes. Callers whose writes were acknowledged together
 * tend to write again within a few ticks of each other, so waiting lets them share the next group too.
 */
const groupCommitWaitTicks = 4

export interface WriteQueueDeps {
  readonly clock: Clock
  readonly pipe: PipeLog
  readonly regions: MemTables
  /** Called twice, to create one writer for the group in flight and one for the next group. */
  readonly newWriter: () => LogBatchWriter
  readonly metrics: RaftEngineMetrics
  readonly listeners: readonly RaftEngineListener[]
  readonly poison: Poison
  /**
   * Returns true if rotating to a new file may succeed even though the active file's disk is full, because there is a
   * spill directory or a recycled file.
   */
  readonly hasFallbackSpace: () => boolean
}

interface PendingGroup {
  readonly group: WriteGroup
  readonly writer: LogBatchWriter
  assemblyMs: number
}

/**
 * Implements group commit: writes that arrive while the disk is busy form a group, which needs one file write and one
 * sync. Groups are written sequentially, and each is applied to the memtables before the next is written. The next
 * group is assembled while one is in flight.
 */
export class WriteQueue {
  readonly #deps: WriteQueueDeps
  /** Invariant: each of the two writers is here, or belongs to a group that is neither acknowledged nor requeued. */
  readonly #freeWriters: LogBatchWriter[]
  readonly #pipeline = new PipelinePolicy()
  /** The writes that are in no group, in call order. */
  #waiting: Write[] = []
  /** Invariant: the sum of the payloads in `#waiting`. */
  #waitingBytes = 0
  /** Number of writes at the front of `#waiting` that must be retried individually, because their group failed. */
  #individualRetryCount = 0
  /** The group in steps 2 and 3. */
  #inFlight: PendingGroup | undefined
  /** The group in step 1. Invariant: outside `#assemble`, it has at least one write. */
  #next: PendingGroup | undefined
  /** The write loop. It runs as long as any write is unsettled. */
  #running: Promise<void> | undefined
  /** True while `#preassembleNextGroup` waits, so that only one call does. */
  #isWaitingForMoreWrites = false
  #shouldRotate = false

  constructor(deps: WriteQueueDeps) {
    this.#deps = deps
    this.#freeWriters = [deps.newWriter(), deps.newWriter()]
  }

  /** Queues a write and resolves to its size on disk. If `changes` is empty and `sync` is set, only syncs the log. */
  write(changes: readonly RaftLogChange[], sync: boolean, tailAppend?: TailAppend): Promise<number> {
    const payloadBytes = countPayloadBytes(changes)
    return new Promise((resolve, reject) => {
      this.#deps.poison.check()
      if (payloadBytes > maxWriteBytes) throw raftLogBatchTooLargeError(payloadBytes, maxWriteBytes)
      for (const change of changes) {
        if (change.type === 'put') checkNotReserved(change.key)
        if (change.regionId === syncMarkerRegionId)
          throw new InvalidArgumentError('regionId', `must not be ${syncMarkerRegionId}, which is reserved`)
      }
      const calledAt = this.#deps.clock.now()
      const effectiveChanges = changes.some(hasEffect) ? changes : []
      this.#waiting.push({ changes: effectiveChanges, sync, tailAppend, payloadBytes, calledAt, resolve, reject })
      this.#waitingBytes += payloadBytes
      if (this.#running === undefined) this.#running = this.#run()
      else if (this.#inFlight !== undefined && !this.#isWaitingForMoreWrites) void this.#preassembleNextGroup()
    })
  }

  /** Starts a new file between two groups. */
  async rotate(): Promise<void> {
    this.#shouldRotate = true
    await this.write([], true)
  }

  /** Resolves when no write is queued or in flight. */
  async waitForIdle(): Promise<void> {
    while (this.#running !== undefined) await this.#running
  }

  async #run(): Promise<void> {
    await waitForMoreWrites()
    /**
     * A group that is written but not yet acknowledged. If the next group is ready, its disk write is started before
     * this group is acknowledged.
     */
    let written: PendingGroup | undefined
    while (written !== undefined || this.#next !== undefined || this.#waiting.length > 0) {
      if (written !== undefined && !this.#shouldWriteNextNow(written.group)) {
        this.#acknowledge(written)
        written = undefined
        // The callers that were just acknowledged may write again. If other writes are queued, wait so that all can
        // share a group. Otherwise exit: the next write restarts this loop, which begins with the same wait.
        if (this.#next === undefined && this.#waiting.length === 0) break
        await waitForMoreWrites()
      }

      const pending = this.#takeNext()
      if (pending === undefined) continue
      const writing = this.#write(pending)
      if (written !== undefined) this.#acknowledge(written)
      if (this.#waiting.length > 0 && !this.#isWaitingForMoreWrites) void this.#preassembleNextGroup()
      written = (await writing) ? pending : undefined
      if (checksInvariants) this.#assertInvariants(written)
    }

    this.#running = undefined
    // A write may have arrived after the last check.
    if (this.#waiting.length > 0) this.#running = this.#run()
  }

  /** Must be called while no group is in flight. `written` has not been acknowledged yet. */
  #assertInvariants(written: PendingGroup | undefined): void {
    const groupCount = Number(written !== undefined) + Number(this.#next !== undefined)
    assert(this.#freeWriters.length + groupCount === 2, 'each batch writer must be free or belong to one group')
    assert(this.#next?.group.writes.length !== 0, 'the next group must have a write')

    const waitingBytes = this.#waiting.reduce((sum, { payloadBytes }) => sum + payloadBytes, 0)
    assert(this.#waitingBytes === waitingBytes, 'the waiting bytes must match the waiting writes')
    assert(this.#individualRetryCount <= this.#waiting.length, 'the writes to retry must be waiting')
  }

  /**
   * Returns true if the next group should be written before `written` is acknowledged. Otherwise `written` is
   * acknowledged first, so that its callers can add new writes to the next group.
   */
  #shouldWriteNextNow(written: WriteGroup): boolean {
    if (this.#next === undefined) return false
    const nextBytes = this.#next.group.payloadBytes
    const allBytes = nextBytes + written.payloadBytes
    return nextBytes * 4 >= allBytes && this.#pipeline.shouldPipeline(allBytes)
  }

  /** Assembles and returns the next group to write. Returns undefined if no waiting write was accepted. */
  #takeNext(): PendingGroup | undefined {
    const bytes = (this.#next?.group.payloadBytes ?? 0) + this.#waitingBytes
    this.#assemble(this.#pipeline.shouldPipeline(bytes) ? bytes / 2 : maxGroupBytes)
    const pending = this.#next
    if (pending === undefined) return undefined
    this.#next = undefined
    this.#pipeline.recordAssembly(pending.assemblyMs, pending.group.payloadBytes)
    this.#deps.metrics.observeWriteWait(this.#deps.clock.now() - pending.group.writes[0]!.calledAt)
    return pending
  }

  async #preassembleNextGroup(): Promise<void> {
    this.#isWaitingForMoreWrites = true
    await waitForMoreWrites()
    this.#isWaitingForMoreWrites = false
    // After a failure, writes are retried sequentially, one per group.
    if (this.#inFlight === undefined || this.#individualRetryCount > 0) return
    this.#assemble(maxGroupBytes)
  }

  /**
   * Adds waiting writes to the next group until it has `maxBytes` bytes. Seals the group's open batch, unless more
   * writes may still be added to the group.
   */
  #assemble(maxBytes: number): void {
    const { clock, poison } = this.#deps
    const started = clock.now()
    const hasGroupInFlight = this.#inFlight !== undefined

    let taken = 0
    const maxCount = this.#individualRetryCount > 0 ? 1 : this.#waiting.length
    while (taken < maxCount && (this.#next?.group.payloadBytes ?? 0) < maxBytes) {
      const write = this.#waiting[taken]!
      this.#next ??= this.#createGroup()
      try {
        poison.check()
        if (write.tailAppend !== undefined && !this.#assignIndex(write.tailAppend, this.#next.group)) break
        this.#next.group.reserve(write)
      } catch (error) {
        // The write may become valid once the earlier writes have completed or failed. Validate it again then.
        if (hasGroupInFlight || this.#next.group.writes.length > 0) break
        taken++
        write.reject(error)
        continue
      }

      taken++
      try {
        this.#next.group.add(write)
      } catch (error) {
        this.#dequeueWaiting(taken)
        this.#requeue(this.#next, error)
        this.#next = undefined
        return
      }
    }
    this.#dequeueWaiting(taken)

    const pending = this.#next
    if (pending === undefined) return
    if (pending.group.writes.length === 0) {
      this.#releaseWriter(pending)
      this.#next = undefined
      return
    }

    const { group } = pending
    const inFlightBytes = this.#inFlight?.group.payloadBytes
    try {
      if (inFlightBytes === undefined || this.#pipeline.shouldPipeline(inFlightBytes + group.payloadBytes)) group.seal()
    } catch (error) {
      // A custom checksum or compressor can throw.
      this.#requeue(pending, error)
      this.#next = undefined
    }
    pending.assemblyMs += clock.now() - started
  }

  /** Returns false if pending writes empty the log. Its stored position is then not known until they are applied. */
  #assignIndex(append: TailAppend, group: WriteGroup): boolean {
    const { regionId } = append
    const range = group.range(regionId)
    if (range === undefined && (group.changesRange(regionId) || this.#inFlight?.group.changesRange(regionId)))
      return false
    append.assign(range?.nextIndex ?? storedNextIndex(this.#deps.regions, regionId))
    return true
  }

  #dequeueWaiting(count: number): void {
    if (count === 0) return
    for (const { payloadBytes } of this.#waiting.splice(0, count)) this.#waitingBytes -= payloadBytes
    this.#individualRetryCount = Math.max(0, this.#individualRetryCount - count)
  }

  /**
   * Writes a group to disk and applies it to the memtables. On failure its writes are requeued or rejected. Returns
   * whether it succeeded.
   */
  async #write(pending: PendingGroup): Promise<boolean> {
    const { clock, metrics } = this.#deps
    const started = clock.now()
    this.#inFlight = pending
    let failure: { readonly error: unknown } | undefined
    try {
      await this.#writeToDisk(pending.group)
      this.#apply(pending.group)
    } catch (error) {
      failure = { error }
    }
    this.#inFlight = undefined
    metrics.observeGroupWrite(clock.now() - started)
    if (failure === undefined) return true
    // The next group was validated on the assumption that this group would succeed, so it must be assembled again.
    const next = this.#next
    this.#next = undefined
    if (next !== undefined) this.#requeue(next, undefined)
    this.#requeue(pending, failure.error)
    return false
  }

  async #writeToDisk(group: WriteGroup): Promise<void> {
    const { pipe, clock, poison, hasFallbackSpace } = this.#deps
    if (this.#shouldRotate) {
      this.#shouldRotate = false
      // The group does not need the new file, so it must not fail for lack of one.
      await pipe.rotate().catch(() => poison.check())
    }
    if (group.isEmpty) {
      if (group.needsSync) await pipe.sync()
      return
    }
    if (pipe.isFull) await pipe.rotate()
    const started = clock.now()
    try {
      await this.#append(group)
      this.#pipeline.recordWrite(clock.now() - started)
    } catch (error) {
      if (!(error instanceof NoSpaceError) || poison.isSet || !hasFallbackSpace()) throw error
      await pipe.rotate()
      await this.#append(group)
    }
  }

  async #append(group: WriteGroup): Promise<void> {
    const { pipe } = this.#deps
    await pipe.append(group.signForFile(pipe.active), group.needsSync)
  }

  #apply(group: WriteGroup): void {
    const { pipe, clock, metrics, listeners, poison } = this.#deps
    if (group.isEmpty) return
    const started = clock.now()
    const file = pipe.active
    try {
      group.apply(file, file.endOffset - group.storedBytes)
    } catch (error) {
      // This is a bug. The memtables no longer match the file, so nothing more may be written.
      throw poison.set(error)
    }
    metrics.observeGroupApply(clock.now() - started)
    for (const listener of listeners) listener.onApplied?.(pipe.queue, file.seq)
  }

  #acknowledge(pending: PendingGroup): void {
    pending.group.resolve()
    this.#releaseWriter(pending)
  }

  /**
   * Puts a group's writes back at the front of the queue. After an error they are retried individually, because one of
   * them may be the cause, for example by being too large for the disk. If the failed group had only one write, or the
   * engine is poisoned, the writes are rejected instead.
   */
  #requeue(pending: PendingGroup, error: unknown): void {
    const { writes } = pending.group
    this.#releaseWriter(pending)
    if (error !== undefined && (writes.length === 1 || this.#deps.poison.isSet)) {
      for (const write of writes) write.reject(error)
      return
    }
    this.#waiting = [...writes, ...this.#waiting]
    for (const { payloadBytes } of writes) this.#waitingBytes += payloadBytes
    if (error !== undefined) this.#individualRetryCount = writes.length
  }

  #createGroup(): PendingGroup {
    const { clock, regions, metrics } = this.#deps
    const writer = this.#freeWriters.pop()!
    const range = (regionId: RegionId): LogRange | undefined => {
      const inFlightGroup = this.#inFlight?.group
      return inFlightGroup === undefined || inFlightGroup === group
        ? regions.range(regionId)
        : inFlightGroup.range(regionId)
    }
    const group = new WriteGroup({ clock, regions, writer, metrics, range })
    return { group, writer, assemblyMs: 0 }
  }

  #releaseWriter({ writer }: PendingGroup): void {
    writer.reset()
    this.#freeWriters.push(writer)
  }
}

async function waitForMoreWrites(): Promise<void> {
  for (let tick = 0; tick < groupCommitWaitTicks; tick++) await undefined
}

function hasEffect(change: RaftLogChange): boolean {
  return change.type !== 'append' || change.entries.length > 0
}

function countPayloadBytes(changes: readonly RaftLogChange[]): number {
  let bytes = 0
  for (const change of changes) {
    if (change.type === 'append') for (const entry of change.entries) bytes += entry.length
    else if (change.type === 'put') bytes += change.key.length + change.value.length
  }
  return bytes
}
