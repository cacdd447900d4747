import type { AppliedWrite, Modify, Region, RegionObserver, WriteBeforeHandOver } from '@stratakv/core'
import type { AppliedEntry, EngineStep } from '../apply/apply-entry.ts'
import { logicalEndKey, logicalKey } from '../keys.ts'

/** The observers of a store. */
export class RegionObservers {
  /** Copy-on-write, so that observers can be added and removed during an iteration. */
  #observers: readonly RegionObserver[] = []
  #hearsWrites = false

  /** Returns a function that removes the observer. */
  add(observer: RegionObserver): () => void {
    this.#set([...this.#observers, observer])
    return () => this.#set(this.#observers.filter((each) => each !== observer))
  }

  #set(observers: readonly RegionObserver[]): void {
    this.#observers = observers
    this.#hearsWrites = observers.some(({ onWrite }) => onWrite !== undefined)
  }

  /** True if an observer implements `onWrite`. */
  get hearsWrites(): boolean {
    return this.#hearsWrites
  }

  tell(call: (observer: RegionObserver) => void): void {
    for (const observer of this.#observers) call(observer)
  }

  /** Must be called for each applied entry while `observesWrites` is true. */
  applied(entry: AppliedEntry): void {
    if (entry.keysWritten === 0) return
    const { region, progress } = entry.after
    const write: AppliedWrite = { ...progress.applied, changes: entry.steps.map(changeOf) }
    this.tell((observer) => observer.onWrite?.(region, write))
  }

  /** Resolves when all observers are ready for the handover; `undefined` if none implements the hook. */
  beforeHandOver(region: Region, write: WriteBeforeHandOver): Promise<void> | undefined {
    const asked = this.#observers.filter(({ beforeHandOver }) => beforeHandOver !== undefined)
    if (asked.length === 0) return undefined
    return Promise.all(asked.map(async (observer) => observer.beforeHandOver?.(region, write))).then(() => {})
  }
}

/** Converts an engine mutation to one with logical keys. */
function changeOf(step: EngineStep): Modify {
  if (step.type === 'delete-range') {
    return { ...step, start: logicalKey(step.start), end: logicalEndKey(step.end) }
  }
  return { ...step, key: logicalKey(step.key) }
}
