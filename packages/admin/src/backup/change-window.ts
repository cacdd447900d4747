import { compareBytes, type Timestamp } from '@stratakv/core'
import type { LoggedChange } from './cluster.ts'

/** The net effect of consecutive changes: the last change of each key up to `ts`, in key order. */
export interface ChangeWindow {
  readonly changes: readonly LoggedChange[]
  readonly ts: Timestamp
  /** Number and size of all changes in the window, including those that a later one replaced. */
  readonly count: number
  readonly bytes: number
}

/** Memory of a change beyond its key and value: three objects and a map entry. */
export const changeOverheadBytes = 300

/**
 * Groups changes into windows of about `maxBytes` of memory. A key occurs once in a window, so its writes may run
 * concurrently. All changes with one timestamp are in the same window.
 */
export async function* toWindows(
  batches: AsyncIterable<readonly LoggedChange[]>,
  maxBytes: number,
): AsyncGenerator<ChangeWindow, void, void> {
  const latest = new Map<string, LoggedChange>()
  let [ts, count, bytes] = [0n, 0, 0]
  const takeWindow = (): ChangeWindow => {
    const window = {
      changes: [...latest.values()].sort((left, right) => compareBytes(left.key, right.key)),
      ts,
      count,
      bytes,
    }
    latest.clear()
    count = 0
    bytes = 0
    return window
  }
  for await (const changes of batches) {
    for (const change of changes) {
      const { key, value, timestamp } = change
      // Replaced changes count too, because the others keep the blocks that they share in memory.
      if (bytes + count * changeOverheadBytes >= maxBytes && timestamp !== ts) yield takeWindow()
      latest.set(Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1'), change)
      ts = timestamp
      count++
      bytes += key.length + (value?.length ?? 0)
    }
  }
  if (count > 0) yield takeWindow()
}
