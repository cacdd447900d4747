import { type Clock, type KeyRange, KiB, type RangeScan, type Steps, wait } from '@stratakv/core'
import { Pair } from '../codec/pair.ts'
import { endStep } from '../step-budget.ts'

/** How a request reads its region. */
export interface TaskPlan {
  /** The label `req` of TiKV's coprocessor metrics. */
  readonly kind: 'select' | 'index' | 'analyze_full_sampling' | 'analyze_index' | 'checksum_table'
  /** The label `type` of tikv_coprocessor_executor_count, for each executor. */
  readonly executors?: readonly string[] | undefined
  /** The read timestamp of old clients, which do not set it in the request itself. */
  readonly startTs: bigint
  readonly ranges: readonly KeyRange[]
  readonly reverse: boolean
}

/** A decoded request. */
export interface Task extends TaskPlan {
  run(loop: ScanLoop): Steps<TaskResult>
}

export type PairSource = Pick<RangeScan, 'nextBatch' | 'pause' | 'charge'>

/** How much a request has read. */
export type ScanCounts = Pick<ScanLoop, 'pairCount' | 'pairBytes'>

export interface TaskResult {
  readonly data: Uint8Array
  /** For a paging request, the range that has been read. */
  readonly range?: KeyRange | undefined
  /** True if the same request on the same data may have another result, so that TiDB must not cache this one. */
  readonly isVolatile?: boolean
}

export interface PairVisitor {
  /** Returns false to stop, or steps that must run before the next pair. The pair and its bytes are valid until those end. */
  visit(pair: Pair): boolean | Iterable<void>
  /** The number of further pairs that are likely to be needed. Default: all. */
  wantedCount?(): number
  /** In units of roughly 10 ns, apart from the data that `countBytes` sees. */
  readonly workPerPair: number
}

const firstBatchCount = 32
const maxBatchCount = 512
const maxBatchBytes = KiB(512)
/** Other requests wait for a whole batch, so it shrinks until it takes about this long. */
const defaultTargetBatchMs = 0.5
const minTimedBatchCount = 16
/** The clock is read after this much work. */
const workPerPauseCheck = 20_000
const minWorkPerStep = 100

/** Feeds the pairs of a scan to a visitor, in batches, and yields to the event loop between them. */
export class ScanLoop {
  readonly scan: PairSource
  readonly clock: Clock
  pairCount = 0
  pairBytes = 0
  batchCount = 0
  /** The time spent waiting for batches. */
  readMs = 0
  readonly #targetBatchMs: number
  /** Since the last chance to pause. */
  #work = 0

  constructor(scan: PairSource, clock: Clock, targetBatchMs = defaultTargetBatchMs) {
    this.#targetBatchMs = targetBatchMs
    this.scan = scan
    this.clock = clock
  }

  *run(visitor: PairVisitor): Steps<void> {
    const { workPerPair } = visitor
    const pair = new Pair()
    // Building the plan was a step of its own.
    endStep()

    for (let count = firstBatchCount; ;) {
      const startedAt = this.clock.now()
      const batch = yield* wait(this.scan.nextBatch(Math.min(count, visitor.wantedCount?.() ?? count)))
      this.readMs += this.clock.now() - startedAt
      this.batchCount++
      if (batch.count === 0) return

      const bytesBefore = this.pairBytes
      for (let index = 0; index < batch.count; index++) {
        pair.moveTo(batch, index)
        const valueBytes = pair.valueEnd - pair.valueStart
        this.pairCount++
        this.pairBytes += pair.keyEnd - pair.keyStart + valueBytes

        const outcome = visitor.visit(pair)
        if (outcome === false) return
        if (outcome !== true) yield* this.runWithPauses(outcome)

        this.#work += endStep() + workPerPair * (1 + (valueBytes >> 8))
        if (this.#work < workPerPauseCheck) continue
        this.#work = 0
        yield* wait(this.scan.pause())
      }

      const fittingCount = Math.ceil((maxBatchBytes * batch.count) / (this.pairBytes - bytesBefore + 1))
      const timelyCount = Math.ceil((this.#targetBatchMs * batch.count) / (this.clock.now() - startedAt))
      count = Math.min(2 * count, maxBatchCount, fittingCount, Math.max(minTimedBatchCount, timelyCount))
    }
  }

  /** Runs all steps, and yields to the event loop between them. */
  *runWithPauses(steps: Iterable<void>): Steps<void> {
    for (const _ of steps) {
      this.#work += endStep() + minWorkPerStep
      if (this.#work < workPerPauseCheck) continue
      this.#work = 0
      yield* wait(this.scan.pause())
    }
  }
}
