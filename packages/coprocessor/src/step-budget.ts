import { KiB, type Steps, StrataError } from '@stratakv/core'

// A step is work that cannot pause: building a plan, one row, one comparison of TopN, or writing one group. The event loop runs
// only steps that handle little data, for which even the slowest function is fast. A request with a larger step starts over in
// a worker process, whose real time and memory are limited. So the budget never refuses a request: it chooses where it runs.
//
// Functions do not estimate their cost. Data is counted where all of them get it: in operands, comparators, the accessors of
// JSON, `DatumWriter` and `Evaluation.mayAllocate`. Only pattern matching takes more than linear time in what those count.
//
// The count belongs to the thread, and not to a request, because steps are synchronous.

/** In bytes that functions may process. The slowest one, which parses JSON, takes about a microsecond for a byte. */
const maxInlineStepBytes = KiB(128)

const step = { bytes: 0, work: 0, isLimited: false }

/** The request has to run in a worker process. It never reaches a client. */
export class StepTooLargeError extends StrataError {
  readonly code = 'COPROCESSOR_STEP_TOO_LARGE'

  constructor() {
    super('a step of the request is too large for the event loop')
  }
}

/** The limit is for the worst case, whereas `work` is the usual cost, which only decides how often the clock is read. */
function count(bytes: number, work: number): void {
  step.bytes += bytes
  step.work += work
  if (step.bytes > maxInlineStepBytes && step.isLimited) throw new StepTooLargeError()
}

/** Counts bytes before they are processed. @throws StepTooLargeError within `limitSteps` */
export function countBytes(byteCount: number): void {
  count(byteCount, 2 * byteCount)
}

/** For bytes that are only compared or skipped. A step may do so with 4 MiB. */
export function countScanned(byteCount: number): void {
  count(2 + Math.floor(byteCount / 32), 20 + byteCount)
}

/** For bytes that are only copied. A step may do so with 16 MiB, so that returning a large row needs no worker. */
export function countCopied(byteCount: number): void {
  count(Math.floor(byteCount / 128), byteCount >>> 3)
}

/** For code whose time does not follow from the size of its input. */
export function requireWorker(): void {
  countBytes(maxInlineStepBytes + 1)
}

/** Starts the next step, and returns the work of the one that has ended, in units of roughly 10 ns. */
export function endStep(): number {
  const { work } = step
  step.bytes = 0
  step.work = 0
  return work
}

function runLimited<T>(run: () => T): T {
  endStep()
  step.isLimited = true
  try {
    return run()
  } finally {
    step.isLimited = false
  }
}

/** Runs a task within the budget of the event loop. @throws StepTooLargeError */
export function* limitSteps<T>(steps: Steps<T>): Steps<T> {
  for (let resume = () => steps.next(); ;) {
    const result = runLimited(resume)
    if (result.done) return result.value
    try {
      const value = yield result.value
      resume = () => steps.next(value)
    } catch (error) {
      resume = () => steps.throw(error)
    }
  }
}
