import type { PairBatch } from '@stratakv/core'
import type { Request } from '@stratakv/proto/coprocessor'
import type { CoprocessorError } from '../errors.ts'
import type { ScanCounts, TaskPlan, TaskResult } from '../executor/scan-loop.ts'
import type { Dialect } from '../expression/evaluation.ts'

/** A CommonJS script, and the options that Node needs for it. */
export interface WorkerProgram {
  readonly script: string
  readonly execArgv: readonly string[]
}

/** A worker process that exceeds one of these is killed. */
export interface WorkerLimits {
  /** The CPU time of one step, such as a row. */
  readonly maxStepMs: number
  /** Resident memory, in addition to an allowance for the rows that the store has sent and the result that it has accepted. */
  readonly maxMemoryBytes: number
}

/** From the store. Each command gets one reply. `parse` abandons the previous request. */
export type WorkerCommand =
  | { readonly type: 'parse'; readonly request: Request; readonly dialect: Dialect; readonly limits: WorkerLimits }
  | { readonly type: 'run' }
  | { readonly type: 'batch'; readonly batch: PairBatch }

/** `heldBytes` is the sum of the request's calls of `RangeScan.charge`. */
export type WorkerReply =
  | { readonly type: 'parsed'; readonly plan: TaskPlan }
  | { readonly type: 'read'; readonly limit: number; readonly heldBytes: number }
  | { readonly type: 'done'; readonly result: TaskResult & ScanCounts }
  | { readonly type: 'failed'; readonly code: CoprocessorError['code']; readonly message: string }

export interface WorkerMessage {
  readonly reply: WorkerReply
  readonly residentBytes: number
}
