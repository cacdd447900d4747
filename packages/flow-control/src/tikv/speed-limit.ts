import { KiB, MiB } from '@stratakv/core'
import type { FlowAction } from '../flow-policy.ts'

const minBytesPerSecond = KiB(16)
/** A limit above this is treated as unlimited. */
export const maxBytesPerSecond = MiB(200)

/** The write rate limit for all clients, controlled by both the L0 check and the memtable check. */
export class SpeedLimit {
  #bytesPerSecond = Number.POSITIVE_INFINITY
  #tree: string | undefined
  #isMemtableTriggered = false

  /** `Infinity`: no limit. */
  get bytesPerSecond(): number {
    return this.#bytesPerSecond
  }

  get isActive(): boolean {
    return this.#bytesPerSecond < Number.POSITIVE_INFINITY
  }

  /** The LSM tree whose L0 files control the limit; `undefined` while there is no limit. */
  get tree(): string | undefined {
    return this.#tree
  }

  /**
   * True if the memtable check activated the limit. In that case the L0 check does not adjust the rate, and the limit
   * is removed when the memtables have been flushed.
   */
  get isMemtableTriggered(): boolean {
    return this.#isMemtableTriggered
  }

  /**
   * Activates the limit. Does nothing if `bytesPerSecond` is above the maximum, or is 0 (no write rate has been
   * measured yet).
   */
  activate(action: 'init' | 'memtable_init', tree: string, bytesPerSecond: number, cause: string): FlowAction[] {
    if (bytesPerSecond === 0 || bytesPerSecond > maxBytesPerSecond) return []
    this.#bytesPerSecond = Math.max(bytesPerSecond, minBytesPerSecond)
    this.#tree = tree
    this.#isMemtableTriggered = action === 'memtable_init'
    return [{ action, cause, cf: tree }]
  }

  /** Lets another LSM tree control the limit. */
  switchTree(tree: string, cause: string): FlowAction {
    this.#tree = tree
    this.#isMemtableTriggered = false
    return { action: 'change_throttle_cf', cause, cf: tree }
  }

  /** Changes an active limit. A value above the maximum, such as `Infinity`, removes the limit. */
  change(tree: string, bytesPerSecond: number, cause: string): FlowAction[] {
    const before = this.#bytesPerSecond
    if (bytesPerSecond > maxBytesPerSecond) {
      this.#bytesPerSecond = Number.POSITIVE_INFINITY
      this.#tree = undefined
      this.#isMemtableTriggered = false
      return [{ action: 'release', cause, cf: tree }]
    }
    this.#bytesPerSecond = Math.max(bytesPerSecond, minBytesPerSecond)
    if (this.#bytesPerSecond === before) return []
    return [{ action: this.#bytesPerSecond < before ? 'down' : 'up', cause, cf: tree }]
  }
}
