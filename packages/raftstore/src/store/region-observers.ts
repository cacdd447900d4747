import type { AppliedWrite, Region, RegionObserver, WriteBeforeHandover } from '@stratakv/core'
import { isPromise } from '@stratakv/core'
import type { AppliedEntry } from '../apply/apply-entry.ts'
import { regionObserverError } from '../errors.ts'

/** The observers of a store. */
export class RegionObservers {
  /** Copy-on-write, so that observers can be added and removed during an iteration. */
  #observers: readonly RegionObserver[] = []
  /** Those that implement `onWrite`. */
  #writeObservers: readonly RegionObserver[] = []
  readonly #onRejected: (error: unknown) => void

  constructor(onRejected: (error: unknown) => void) {
    this.#onRejected = onRejected
  }

  /** Returns a function that removes the observer. */
  add(observer: RegionObserver): () => void {
    this.#set([...this.#observers, observer])
    return () => this.#set(this.#observers.filter((each) => each !== observer))
  }

  #set(observers: readonly RegionObserver[]): void {
    this.#observers = observers
    this.#writeObservers = observers.filter(({ onWrite }) => onWrite !== undefined)
  }

  /** True if an observer implements `onWrite`. */
  get observesWrites(): boolean {
    return this.#writeObservers.length > 0
  }

  /** Reports the rejection of a callback that returned a promise, which the store does not wait for. */
  watch(result: unknown): void {
    if (isPromise(result)) result.catch(this.#onRejected)
  }

  /** @throws RAFTSTORE_REGION_OBSERVER */
  notify(call: (observer: RegionObserver) => unknown, observers = this.#observers): void {
    try {
      for (const observer of observers) this.watch(call(observer))
    } catch (cause) {
      throw regionObserverError(cause)
    }
  }

  /** Must be called for each applied entry while `observesWrites` is true. */
  onApplied(entry: AppliedEntry): void {
    if (entry.keysWritten === 0) return
    const { region, progress } = entry.stateAfter
    const write: AppliedWrite = { index: progress.applied.index, term: progress.applied.term, changes: entry.changes }
    this.notify((observer) => observer.onWrite?.(region, write), this.#writeObservers)
  }

  /**
   * Resolves when all observers are ready for a leader transfer or a merge. Returns `undefined` if no observer
   * implements the hook.
   */
  beforeHandover(region: Region, write: WriteBeforeHandover): Promise<void> | undefined {
    const participants = this.#observers.filter(({ beforeHandover }) => beforeHandover !== undefined)
    if (participants.length === 0) return undefined
    return Promise.all(participants.map(async (observer) => observer.beforeHandover?.(region, write))).then(() => {})
  }
}
