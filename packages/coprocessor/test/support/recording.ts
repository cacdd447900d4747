import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import type { RangeScan } from '@stratakv/core'
import { compareBytes, type MaybePromise, packPairs, runSteps, seededRandom, systemClock } from '@stratakv/core'
import { Request } from '@stratakv/proto/coprocessor'
import { createReferenceChecksum } from '@stratakv/wasm'
import { ScanLoop, type TaskPlan, type TaskResult } from '../../src/executor/scan-loop.ts'
import { parseTask } from '../../src/executor/task.ts'
import type { EvaluationDeps } from '../../src/expression/evaluation.ts'
import { limitSteps } from '../../src/step-budget.ts'

export interface Pair {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** A request that TiDB has sent, the pairs that were visible to it, and the correct rows as concatenated datums or chunks. */
export interface Recording {
  readonly sql: string
  readonly request: Request
  readonly pairs: readonly Pair[]
  readonly rows: Uint8Array
}

const checksum = createReferenceChecksum()
const bytes = (hex: string) => new Uint8Array(Buffer.from(hex, 'hex'))

/** Reads JSON lines, as `npm run test:tidb -- record` writes them. */
export function readRecordings(
  path: string | URL = new URL('../testdata/recorded-requests.jsonl.gz', import.meta.url),
): Recording[] {
  const file = readFileSync(path)
  const lines = String(String(path).endsWith('.gz') ? gunzipSync(file) : file)
    .trim()
    .split('\n')
  return lines.map((line) => {
    const { sql, tp, data, ranges, pairs, rows = '' } = JSON.parse(line)
    const toRange = ([start, end]: [string, string]) => ({ start: bytes(start), end: bytes(end) })
    return {
      sql,
      request: Request.create({ tp, data: bytes(data), ranges: ranges.map(toRange) }),
      pairs: pairs.map(([key, value]: [string, string]) => ({ key: bytes(key), value: bytes(value) })),
      rows: bytes(rows),
    }
  })
}

function stepsOf(
  request: Request,
  pairs: readonly Pair[],
  overrides?: Partial<RangeScan>,
  deps?: Partial<EvaluationDeps>,
) {
  const task = parseTask(request, { clock: systemClock(), random: seededRandom(1), dialect: '6.1', checksum, ...deps })
  return task.run(new ScanLoop({ ...scanOf(task, pairs), ...overrides }, systemClock()))
}

/** Runs a request on pairs in memory, without a store and without limits. */
export function runOnPairs(...args: Parameters<typeof stepsOf>): MaybePromise<TaskResult> {
  return runSteps(stepsOf(...args))
}

/** Like `runOnPairs`, within the budget of the event loop. @throws StepTooLargeError */
export function runInline(...args: Parameters<typeof stepsOf>): MaybePromise<TaskResult> {
  return runSteps(limitSteps(stepsOf(...args)))
}

export function scanOf(task: TaskPlan, pairs: readonly Pair[]): RangeScan {
  const sorted = pairs.toSorted((left, right) => compareBytes(left.key, right.key))
  const selected = task.ranges.flatMap(({ start, end }) =>
    sorted.filter(({ key }) => compareBytes(key, start) >= 0 && compareBytes(key, end) < 0),
  )
  if (task.reverse) selected.reverse()
  let batch = packPairs([])
  return {
    next: (limit) => selected.splice(0, limit),
    nextBatch(limit) {
      // A store overwrites the previous batch too.
      batch.bytes.fill(0xee)
      batch = packPairs(selected.splice(0, limit))
      return batch
    },
    appliedIndex: () => undefined,
    mayHaveNewerData: false,
    pause() {},
    charge() {},
    suspend() {},
  }
}
