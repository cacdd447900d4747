import type { StoreLabel } from '@stratakv/core'

/** The key of the store label that marks a drain. */
export const drainLabelKey = 'stratakv-drain'

/** A drain: a store's leaders are temporarily evicted because the store is about to be restarted. */
export interface StoreDrain {
  /** Start time of the drained store process, in Unix seconds. The drain ends once the store has restarted. */
  readonly startTimestamp: number
  /** Timeout in seconds, after which the drain ends even if the store has not restarted. */
  readonly timeoutSeconds: number
  /** Unix seconds. It distinguishes repeated drains of the same store. */
  readonly requestedAtSeconds: number
  /** The value of the label: the three numbers above, joined by `-`. */
  readonly labelValue: string
}

/** Returns the value of the label that marks a drain. */
export function formatStoreDrain(drain: Omit<StoreDrain, 'labelValue'>): string {
  return `${drain.startTimestamp}-${drain.timeoutSeconds}-${drain.requestedAtSeconds}`
}

/** Returns the drain that a store's labels describe, if any. */
export function parseStoreDrain(labels: readonly StoreLabel[]): StoreDrain | undefined {
  const labelValue = labels.find(({ key }) => key === drainLabelKey)?.value ?? ''
  if (!/^\d+-\d+-\d+$/.test(labelValue)) return undefined
  const [startTimestamp, timeoutSeconds, requestedAtSeconds] = labelValue.split('-').map(Number) as [
    number,
    number,
    number,
  ]
  return { startTimestamp, timeoutSeconds, requestedAtSeconds, labelValue }
}
