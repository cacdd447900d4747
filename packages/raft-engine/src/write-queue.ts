import {
  type Clock,
  GiB,
  MiB,
  NoSpaceError,
  RaftLogBatchTooLargeError,
  type RaftLogChange,
  type RegionId,
} from '@stratakv/core'
import type { LogBatchWriter } from './format/batch-writer.ts'
import { checkNotReserved } from './group-marks.ts'
import { GroupOverlap } from './group-overlap.ts'
import type { RaftEngineListener } from './listener.ts'
import type { LogRange } from './log-ends.ts'
import type { LogPipe } from './log-pipe.ts'
import type { RaftEngineMetrics } from './metrics.ts'
import type { Poison } from './poison.ts'
import type { RegionLogs } from './region-logs.ts'
import { type Write, WriteGroup } from './write-group.ts'

/** A group accepts no more writes once it reaches this size, which bounds the wait of later writes. */
const maxGroupBytes = MiB(4)

/** Limit for the payload of one write: half of what a batch can hold. It keeps every offset in a file within 32 bits. */
export const maxWriteBytes = GiB(1)

/**
 * Number of microtask ticks that a new group waits for more writes. Callers that were acknowledged together write again
 * within a few ticks of each other, and should share a group again.
 */
const gatherTurns = 4

export interface WriteQueueDeps {
  readonly clock: Clock
  readonly pipe: LogPipe
  readonly regions: RegionLogs
  /** Called twice: one writer for the group that is being written, one for the next. */
  readonly newWriter: () => LogBatchWriter
  readonly metrics: RaftEngineMetrics
  readonly listeners: readonly RaftEngineListener[]
  readonly poison: Poison
  /**
   * True if a new file may find space (in the spill directory or a recycled file) although the active file's disk is
   * full.
   */
  readonly hasOtherRoom: () => boolean
}

interface Draft {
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
  readonly #freeWriters: LogBatchWriter[]
  readonly #overlap = new GroupOverlap()
  #waiting: Write[] = []
  #waitingBytes = 0
  /** Number of writes at the front of `#waiting` that must be retried individually, because their group failed. */
  #singles = 0
  #flight: Draft | undefined
  /** The group after the one in flight. */
  #next: Draft | undefined
  #running: Promise<void> | undefined
  #isGathering = false

  constructor(deps: WriteQueueDeps) {
    this.#deps = deps
    this.#freeWriters = [deps.newWriter(), deps.newWriter()]
  }

  /** A write with `sync` and without changes is a plain sync. */
  write(changes: readonly RaftLogChange[], sync: boolean): Promise<number> {
    const payloadBytes = payloadOf(changes)
    return new Promise((resolve, reject) => {
      this.#deps.poison.check()
      if (payloadBytes > maxWriteBytes) throw new RaftLogBatchTooLargeError(payloadBytes, maxWriteBytes)
      for (const change of changes) if (change.type === 'put') checkNotReserved(change.key)
      const calledAt = this.#deps.clock.now()
      const effective = changes.some(doesSomething) ? changes : []
      this.#waiting.push({ changes: effective, sync, payloadBytes, calledAt, resolve, reject })
      this.#waitingBytes += payloadBytes
      if (this.#running === undefined) this.#running = this.#run()
      else if (this.#flight !== undefined && !this.#isGathering) void this.#assembleAhead()
    })
  }

  /** Resolves when no write is queued or in flight. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running
  }

  async #run(): Promise<void> {
    await gathered()
    /** A group that is written but not yet acknowledged. If the next group is ready, it is submitted first. */
    let written: Draft | undefined
    while (written !== undefined || this.#next !== undefined || this.#waiting.length > 0) {
      if (written !== undefined && !this.#goesAtOnce(written.group)) {
        this.#answer(written)
        written = undefined
        // The callers that were just acknowledged may write again. If other writes are queued, they should all share a
        // group. Otherwise the next write starts a new run, which gathers them.
        if (this.#next === undefined && this.#waiting.length === 0) break
        await gathered()
      }
      const draft = this.#takeNext()
      if (draft === undefined) continue
      const writing = this.#write(draft)
      if (written !== undefined) this.#answer(written)
      if (this.#waiting.length > 0 && !this.#isGathering) void this.#assembleAhead()
      written = (await writing) ? draft : undefined
    }
    this.#running = undefined
    // A write may have arrived after the last check.
    if (this.#waiting.length > 0) this.#running = this.#run()
  }

  /**
   * True if the next group should be written immediately. Otherwise the callers being acknowledged may still join it.
   */
  #goesAtOnce(written: WriteGroup): boolean {
    if (this.#next === undefined) return false
    const nextBytes = this.#next.group.payloadBytes
    const allBytes = nextBytes + written.payloadBytes
    return nextBytes * 4 >= allBytes && this.#overlap.pays(allBytes)
  }

  /** The next group, ready to be written. Undefined when no waiting write was accepted. */
  #takeNext(): Draft | undefined {
    const bytes = (this.#next?.group.payloadBytes ?? 0) + this.#waitingBytes
    this.#assemble(this.#overlap.pays(bytes) ? bytes / 2 : maxGroupBytes)
    const draft = this.#next
    if (draft === undefined) return undefined
    this.#next = undefined
    this.#overlap.assembled(draft.assemblyMs, draft.group.payloadBytes)
    this.#deps.metrics.groupStarted(this.#deps.clock.now() - draft.group.writes[0]!.calledAt)
    return draft
  }

  async #assembleAhead(): Promise<void> {
    this.#isGathering = true
    await gathered()
    this.#isGathering = false
    // After a failure, writes are retried sequentially, one per group.
    if (this.#flight === undefined || this.#singles > 0) return
    this.#assemble(maxGroupBytes)
  }

  /**
   * Adds waiting writes to the next group until it has `maxBytes` bytes. Seals its batch unless more writes may join
   * it.
   */
  #assemble(maxBytes: number): void {
    const { clock, poison } = this.#deps
    const started = clock.now()
    const isAhead = this.#flight !== undefined
    let taken = 0
    const maxCount = this.#singles > 0 ? 1 : this.#waiting.length
    while (taken < maxCount && (this.#next?.group.payloadBytes ?? 0) < maxBytes) {
      const write = this.#waiting[taken]!
      this.#next ??= this.#newDraft()
      try {
        poison.check()
        this.#next.group.reserve(write)
      } catch (error) {
        // The write may become valid once those ahead of it have completed or failed. Validate it again then.
        if (isAhead || this.#next.group.writes.length > 0) break
        taken++
        write.reject(error)
        continue
      }
      taken++
      try {
        this.#next.group.add(write)
      } catch (error) {
        this.#dropWaiting(taken)
        this.#takeBack(this.#next, error)
        this.#next = undefined
        return
      }
    }
    this.#dropWaiting(taken)
    const draft = this.#next
    if (draft === undefined) return
    if (draft.group.writes.length === 0) {
      this.#free(draft)
      this.#next = undefined
      return
    }
    const { group } = draft
    const aheadBytes = this.#flight?.group.payloadBytes
    if (aheadBytes === undefined || this.#overlap.pays(aheadBytes + group.payloadBytes)) group.seal()
    draft.assemblyMs += clock.now() - started
  }

  #dropWaiting(count: number): void {
    if (count === 0) return
    for (const { payloadBytes } of this.#waiting.splice(0, count)) this.#waitingBytes -= payloadBytes
    this.#singles = Math.max(0, this.#singles - count)
  }

  /**
   * Writes a group to disk and applies it to the memtables. On failure its writes are requeued or rejected. Returns
   * whether it succeeded.
   */
  async #write(draft: Draft): Promise<boolean> {
    const { clock, metrics } = this.#deps
    const started = clock.now()
    this.#flight = draft
    let failure: { readonly error: unknown } | undefined
    try {
      await this.#writeOut(draft.group)
      this.#apply(draft.group)
    } catch (error) {
      failure = { error }
    }
    this.#flight = undefined
    metrics.groupWritten(clock.now() - started)
    if (failure === undefined) return true
    // The next group was checked as if this one had succeeded, so it must be assembled again.
    const next = this.#next
    this.#next = undefined
    if (next !== undefined) this.#takeBack(next, undefined)
    this.#takeBack(draft, failure.error)
    return false
  }

  async #writeOut(group: WriteGroup): Promise<void> {
    const { pipe, clock, poison, hasOtherRoom } = this.#deps
    if (group.isEmpty) {
      if (group.wantsSync) await pipe.sync()
      return
    }
    if (pipe.isFull) await pipe.rotate()
    const started = clock.now()
    try {
      await this.#append(group)
      this.#overlap.written(clock.now() - started)
    } catch (error) {
      if (!(error instanceof NoSpaceError) || poison.isSet || !hasOtherRoom()) throw error
      await pipe.rotate()
      await this.#append(group)
    }
  }

  async #append(group: WriteGroup): Promise<void> {
    const { pipe } = this.#deps
    await pipe.append(group.signedFor(pipe.active), group.wantsSync)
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
    metrics.groupApplied(clock.now() - started)
    for (const listener of listeners) listener.onApplied?.(pipe.queue, file.seq)
  }

  #answer(draft: Draft): void {
    draft.group.resolve()
    this.#free(draft)
  }

  /**
   * Puts a group's writes back at the front of the queue. After an error they are retried individually, because one of
   * them may be the cause, for example by being too large for the disk. A write that failed on its own is rejected.
   */
  #takeBack(draft: Draft, error: unknown): void {
    const { writes } = draft.group
    this.#free(draft)
    if (error !== undefined && (writes.length === 1 || this.#deps.poison.isSet)) {
      for (const write of writes) write.reject(error)
      return
    }
    this.#waiting = [...writes, ...this.#waiting]
    for (const { payloadBytes } of writes) this.#waitingBytes += payloadBytes
    if (error !== undefined) this.#singles = writes.length
  }

  #newDraft(): Draft {
    const { clock, regions, metrics } = this.#deps
    const writer = this.#freeWriters.pop()!
    const range = (regionId: RegionId): LogRange | undefined => {
      const ahead = this.#flight?.group
      return ahead === undefined || ahead === group ? regions.range(regionId) : ahead.range(regionId)
    }
    const group = new WriteGroup({ clock, regions, writer, metrics, range })
    return { group, writer, assemblyMs: 0 }
  }

  #free({ writer }: Draft): void {
    writer.reset()
    this.#freeWriters.push(writer)
  }
}

async function gathered(): Promise<void> {
  for (let turn = 0; turn < gatherTurns; turn++) await undefined
}

function doesSomething(change: RaftLogChange): boolean {
  return change.type !== 'append' || change.entries.length > 0
}

function payloadOf(changes: readonly RaftLogChange[]): number {
  let bytes = 0
  for (const change of changes) {
    if (change.type === 'append') for (const entry of change.entries) bytes += entry.length
    else if (change.type === 'put') bytes += change.key.length + change.value.length
  }
  return bytes
}
