import {
  type Clock,
  equalBytes,
  type LockRelease,
  type LockWait,
  type LockWaitResult,
  type WaiterManager,
} from '@stratakv/core'

export interface PlainWaiterManager extends WaiterManager {
  /** The waits that have not ended. */
  readonly waiting: readonly LockWait[]
  /** Every call of `release`, in order. */
  readonly releases: readonly LockRelease[]
  /** Ends the oldest wait. */
  endFirst(end: LockWaitResult): void
}

/** The simplest {@link WaiterManager}: a release ends all waits for its keys immediately. It does not detect deadlocks. */
export function plainWaiterManager(clock: Clock): PlainWaiterManager {
  const waits = new Map<LockWait, (end: LockWaitResult) => void>()
  const releases: LockRelease[] = []
  return {
    supports: { waits: true },
    get waiting() {
      return [...waits.keys()]
    },
    releases,
    wait: (wait) =>
      new Promise((resolve) => {
        const end = (how: LockWaitResult) => {
          timer.cancel()
          waits.delete(wait)
          resolve(how)
        }
        const timer = clock.after(Math.max(0, wait.deadline - clock.now()), () => end({ type: 'timeout' }))
        wait.signal?.addEventListener('abort', () => end({ type: 'timeout' }))
        waits.set(wait, end)
      }),
    release(release) {
      releases.push(release)
      const { startTs: lockTs, commitTs, keys } = release
      for (const [wait, end] of waits) {
        if (keys.some((key) => equalBytes(key, wait.key))) end({ type: 'released', lockTs, commitTs })
      }
    },
    endFirst(end) {
      for (const resolve of waits.values()) return resolve(end)
    },
  }
}
