import type { Timestamp } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/** A completed TSO request, as seen by its caller. */
export interface TimestampAllocation {
  /**
   * When the request was sent (`invokedAt`) and when its response arrived (`returnedAt`). All times in a history must
   * come from one strictly increasing clock.
   */
  readonly invokedAt: number
  readonly returnedAt: number
  /** The last of `count` consecutive timestamps. */
  readonly last: Timestamp
  readonly count: number
}

const timestampAllocationCheck = is.having<TimestampAllocation>({
  invokedAt: is.anyNumber,
  returnedAt: is.anyNumber,
  last: is.bigint,
  count: is.anyNumber,
})
const allocationsCheck = is.arrayOf(timestampAllocationCheck)

/**
 * Checks PD's TSO guarantee: no timestamp is allocated twice, and a request that starts after another has completed
 * gets greater timestamps, across all clients and PD members. Returns a description of the first violation, or
 * `undefined` if there is none.
 */
export function findTimestampViolation(allocations: readonly TimestampAllocation[]): string | undefined {
  checkArgument('allocations', allocations, allocationsCheck)
  const byReturn = [...allocations].sort((left, right) => left.returnedAt - right.returnedAt)
  const byInvocation = [...allocations].sort((left, right) => left.invokedAt - right.invokedAt)
  let greatest: TimestampAllocation | undefined
  let returnIndex = 0
  for (const request of byInvocation) {
    for (; returnIndex < byReturn.length && byReturn[returnIndex]!.returnedAt < request.invokedAt; returnIndex++) {
      if (greatest === undefined || byReturn[returnIndex]!.last > greatest.last) greatest = byReturn[returnIndex]!
    }
    if (greatest !== undefined && firstTimestamp(request) <= greatest.last) {
      return `timestamp ${firstTimestamp(request)} was requested at ${request.invokedAt}, after ${greatest.last} had been allocated at ${greatest.returnedAt}`
    }
  }
  const byValue = [...allocations].sort((left, right) => (left.last < right.last ? -1 : 1))
  for (let index = 1; index < byValue.length; index++) {
    if (firstTimestamp(byValue[index]!) <= byValue[index - 1]!.last)
      return `timestamp ${byValue[index - 1]!.last} was allocated twice`
  }
  return undefined
}

function firstTimestamp({ last, count }: TimestampAllocation): Timestamp {
  return last - BigInt(count - 1)
}
