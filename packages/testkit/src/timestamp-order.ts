import { checkArgument, is, type Timestamp } from '@stratakv/core'

/** An answered request for timestamps, as its caller saw it. */
export interface TakenTimestamps {
  /** When the request was made, and when its answer came. All moments of a history are different, and later ones are greater. */
  readonly invokedAt: number
  readonly returnedAt: number
  /** The last of `count` consecutive timestamps. */
  readonly last: Timestamp
  readonly count: number
}

const takenTimestampsCheck = is.having<TakenTimestamps>({
  invokedAt: is.anyNumber,
  returnedAt: is.anyNumber,
  last: is.bigint,
  count: is.anyNumber,
})
const takenCheck = is.arrayOf(takenTimestampsCheck)

/**
 * Checks the promise of a placement driver: no timestamp is given out twice, and a request that is made after another was answered gets
 * greater timestamps, whoever asks and whoever answers. Returns the first violation, for people; `undefined` when there is none.
 */
export function timestampViolation(taken: readonly TakenTimestamps[]): string | undefined {
  checkArgument('taken', taken, takenCheck)
  const byReturn = [...taken].sort((left, right) => left.returnedAt - right.returnedAt)
  const byInvocation = [...taken].sort((left, right) => left.invokedAt - right.invokedAt)
  let greatest: TakenTimestamps | undefined
  let at = 0
  for (const request of byInvocation) {
    for (; at < byReturn.length && byReturn[at]!.returnedAt < request.invokedAt; at++) {
      if (greatest === undefined || byReturn[at]!.last > greatest.last) greatest = byReturn[at]!
    }
    if (greatest !== undefined && firstOf(request) <= greatest.last) {
      return `timestamp ${firstOf(request)} was asked for at ${request.invokedAt}, after ${greatest.last} had been given out at ${greatest.returnedAt}`
    }
  }
  const byValue = [...taken].sort((left, right) => (left.last < right.last ? -1 : 1))
  for (let next = 1; next < byValue.length; next++) {
    if (firstOf(byValue[next]!) <= byValue[next - 1]!.last)
      return `timestamp ${byValue[next - 1]!.last} was given out twice`
  }
  return undefined
}

function firstOf({ last, count }: TakenTimestamps): Timestamp {
  return last - BigInt(count - 1)
}
