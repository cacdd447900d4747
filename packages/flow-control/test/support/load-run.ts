import type { SimulatedLsmTree } from '@stratakv/testkit/internal'
import { observationIntervalMs } from '../../src/flow-policy.ts'
import type { FlowAction, FlowPolicy } from '../../src/index.ts'

export interface LoadRunOptions {
  readonly seconds: number
  /** If undefined, only the engine's own write stalls apply. */
  readonly policy: FlowPolicy | undefined
  /** What clients want to write in the given second. */
  readonly offeredBytes: (second: number) => number
  /** Called at the beginning of each second, to change the engine. */
  readonly onSecond?: (second: number) => void
  /**
   * Writes of other leaders' clients that this store applies as a follower, as a multiple of its own. They bypass flow
   * control.
   */
  readonly replicatedBytesPerClientByte?: number
}

export interface LoadSecond {
  readonly writtenBytes: number
  readonly level0Files: number
  /** Limit at the end of the second. */
  readonly bytesPerSecond: number
  /** True if the engine made its writers wait. */
  readonly wasStopped: boolean
}

export interface LoadRun {
  readonly seconds: readonly LoadSecond[]
  readonly actions: readonly (FlowAction & { readonly second: number })[]
}

const stepMs = 10
const writeBytes = 4096

/** Writes to a tree for a simulated time as the policy allows it. Clients do not catch up on what they could not write. */
export function runLoad(tree: SimulatedLsmTree, options: LoadRunOptions): LoadRun {
  const { policy, offeredBytes, onSecond, replicatedBytesPerClientByte = 0 } = options
  const seconds: LoadSecond[] = []
  const actions: (FlowAction & { second: number })[] = []
  let limit = Number.POSITIVE_INFINITY
  let creditBytes = 0
  let chargedBytes = 0
  let wasLimitReached = false
  let followedBytes = 0
  for (let second = 0; second < options.seconds; second++) {
    onSecond?.(second)
    let [writtenBytes, wasStopped] = [0, false]
    for (let ms = stepMs; ms <= 1000; ms += stepMs) {
      tree.advance(stepMs)
      const isLimited = limit < Number.POSITIVE_INFINITY
      if (isLimited) creditBytes = Math.min((limit * stepMs * 2) / 1000, creditBytes + (limit * stepMs) / 1000)
      const wantedBytes = (offeredBytes(second) * stepMs) / 1000
      for (let taken = 0; taken < wantedBytes; taken += writeBytes) {
        if (isLimited && creditBytes <= 0) {
          wasLimitReached = true
          break
        }
        if (!tree.write(writeBytes)) {
          wasStopped = true
          break
        }
        if (isLimited) creditBytes -= writeBytes
        writtenBytes += writeBytes
        chargedBytes += writeBytes
        followedBytes += writeBytes * replicatedBytesPerClientByte
      }
      while (followedBytes >= writeBytes && tree.write(writeBytes)) followedBytes -= writeBytes
      if (policy === undefined || ms % observationIntervalMs !== 0) continue
      const now = second * 1000 + ms
      const seen = { now, backlogs: tree.backlogs(), isDeletingRange: false, chargedBytes, wasLimitReached }
      const decision = policy.observe(seen)
      limit = decision.limits.bytesPerSecond
      actions.push(...decision.actions.map((step) => ({ ...step, second })))
      chargedBytes = 0
      wasLimitReached = false
    }
    seconds.push({ writtenBytes, wasStopped, level0Files: tree.backlogs()[0]!.level0Files, bytesPerSecond: limit })
  }
  return { seconds, actions }
}

export function meanBytes(seconds: readonly LoadSecond[]): number {
  return seconds.reduce((sum, { writtenBytes }) => sum + writtenBytes, 0) / seconds.length
}

/** The bytes written in the worst second. */
export function minBytes(seconds: readonly LoadSecond[]): number {
  return Math.min(...seconds.map(({ writtenBytes }) => writtenBytes))
}

/** How much the writes of single seconds differ: their standard deviation as a share of the mean. */
export function variation(seconds: readonly LoadSecond[]): number {
  const mean = meanBytes(seconds)
  const variance = seconds.reduce((sum, { writtenBytes }) => sum + (writtenBytes - mean) ** 2, 0) / seconds.length
  return Math.sqrt(variance) / mean
}
