import { KiB, MiB } from '@stratakv/core'
import type { FlowStep } from '../flow-policy.ts'

const minBytesPerSecond = KiB(16)
/** A limit above this is none. */
export const maxBytesPerSecond = MiB(200)

/** The limit for the bytes of all clients. Files at level 0 and memtables both decide about it. */
export class SpeedLimit {
  #bytesPerSecond = Number.POSITIVE_INFINITY
  #tree: string | undefined
  #isFromMemtables = false

  /** `Infinity`: no limit. */
  get bytesPerSecond(): number {
    return this.#bytesPerSecond
  }

  get isOn(): boolean {
    return this.#bytesPerSecond < Number.POSITIVE_INFINITY
  }

  /** The tree whose files at level 0 decide about the limit. Undefined while there is no limit. */
  get tree(): string | undefined {
    return this.#tree
  }

  /** True if memtables began the limit. Then files at level 0 do not change it, and it ends when the memtables are written. */
  get isFromMemtables(): boolean {
    return this.#isFromMemtables
  }

  /** Sets the first limit. Without a measured flow of writes (0) there is none. */
  begin(action: 'init' | 'memtable_init', tree: string, bytesPerSecond: number, cause: string): FlowStep[] {
    if (bytesPerSecond === 0 || bytesPerSecond > maxBytesPerSecond) return []
    this.#bytesPerSecond = Math.max(bytesPerSecond, minBytesPerSecond)
    this.#tree = tree
    this.#isFromMemtables = action === 'memtable_init'
    return [{ action, cause, cf: tree }]
  }

  /** Lets another tree decide. */
  handOver(tree: string, cause: string): FlowStep {
    this.#tree = tree
    this.#isFromMemtables = false
    return { action: 'change_throttle_cf', cause, cf: tree }
  }

  /** Changes a limit that is on. `Infinity` ends it. */
  change(tree: string, bytesPerSecond: number, cause: string): FlowStep[] {
    const before = this.#bytesPerSecond
    if (bytesPerSecond > maxBytesPerSecond) {
      this.#bytesPerSecond = Number.POSITIVE_INFINITY
      this.#tree = undefined
      this.#isFromMemtables = false
      return [{ action: 'release', cause, cf: tree }]
    }
    this.#bytesPerSecond = Math.max(bytesPerSecond, minBytesPerSecond)
    if (this.#bytesPerSecond === before) return []
    return [{ action: this.#bytesPerSecond < before ? 'down' : 'up', cause, cf: tree }]
  }
}
