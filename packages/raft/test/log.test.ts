import { type Random, randomBelow } from '@stratakv/core'
import { type Entry, MemoryRaftStorage, type Snapshot } from '@stratakv/raft'
import { forSeeds } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { entryBytes } from '../src/entry-bytes.ts'
import { RaftLog } from '../src/log/raft-log.ts'
import { noopRaftLogger } from '../src/logger.ts'

/** Seeds per test run. To run more, set STRATA_SEED=1..100000. */
const seedCount = 100
const stepCount = 80
const noBytes = new Uint8Array(0)
const noMembers = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }

/** Entries and a snapshot that the log has handed out to be written. */
interface Write {
  readonly snapshot: Snapshot | undefined
  readonly entries: readonly Entry[]
}

/** A simple model of the log: one list, and how far it is durable, handed out, committed and applied. */
class Model {
  prev = { index: 0, term: 0 }
  entries: Entry[] = []
  durable = 0
  handed = 0
  committed = 0
  applying = 0
  applied = 0
  /** A received snapshot that is not written yet. */
  snapshot: Snapshot | undefined
  isSnapshotHanded = false

  get lastIndex(): number {
    return this.prev.index + this.entries.length
  }

  at(index: number): Entry | undefined {
    return this.entries.find((entry) => entry.index === index)
  }

  term(index: number): number | undefined {
    return index === this.prev.index ? this.prev.term : this.at(index)?.term
  }

  between(from: number, to: number): Entry[] {
    return this.entries.filter(({ index }) => index >= from && index < to)
  }

  append(entries: readonly Entry[]): void {
    const from = entries[0]!.index
    this.entries = [...this.between(0, from), ...entries]
    this.durable = Math.min(this.durable, from - 1)
    this.handed = Math.min(this.handed, from - 1)
  }

  written({ entries, snapshot }: Write): void {
    if (snapshot !== undefined && snapshot === this.snapshot) this.snapshot = undefined
    const last = entries.at(-1)
    if (last !== undefined && this.at(last.index)?.term === last.term) this.durable = Math.max(this.durable, last.index)
  }
}

/** A node's log and its model. The host writes late, but in order. */
class Run {
  readonly #random: Random
  readonly #storage = new MemoryRaftStorage()
  readonly #log = new RaftLog({
    storage: this.#storage,
    logger: noopRaftLogger,
    maxApplyingBytes: Number.POSITIVE_INFINITY,
  })
  readonly #model = new Model()
  readonly #writes: Write[] = []
  readonly #mayApplyUnstable: boolean
  #term = 1

  constructor(random: Random) {
    this.#random = random
    this.#mayApplyUnstable = this.#below(2) === 0
  }

  step(): void {
    const steps = [
      () => this.#propose(),
      () => this.#takeFromLeader(),
      () => this.#takeFromLeader(),
      () => this.#appendMismatched(),
      () => this.#handOut(),
      () => this.#write(),
      () => this.#write(),
      () => this.#commit(),
      () => this.#apply(),
      () => this.#compact(),
      () => (this.#below(6) === 0 ? this.#restore() : undefined),
    ]
    steps[this.#below(steps.length)]!()
    this.#compare()
  }

  #propose(): void {
    this.#term += this.#below(2)
    const entries = this.#newEntries(this.#model.lastIndex + 1, 1 + this.#below(3))
    this.#log.append(entries)
    this.#model.append(entries)
  }

  /** Appends entries from a leader whose log agrees with this one beyond the commit index and may differ after that. */
  #takeFromLeader(): void {
    const model = this.#model
    const prevIndex = this.#from(Math.max(model.prev.index, model.committed - 2), model.lastIndex)
    const partAt = this.#from(Math.max(prevIndex, model.committed) + 1, model.lastIndex + 1)
    const known = model.between(prevIndex + 1, partAt)
    const newCount = this.#below(4)
    if (newCount > 0) this.#term++
    const entries = [...known, ...this.#newEntries(partAt, newCount)]
    const last = prevIndex + entries.length
    const commit = this.#below(last + 3)
    const prevTerm = model.term(prevIndex)!
    expect(this.#log.appendSlice({ prevIndex, prevTerm, entries }, commit)).toBe(last)
    if (newCount > 0) model.append(entries.slice(known.length))
    model.committed = Math.max(model.committed, Math.min(commit, last))
  }

  #appendMismatched(): void {
    const prevIndex = this.#from(this.#model.prev.index, this.#model.lastIndex + 2)
    const entries = this.#newEntries(prevIndex + 1, 1)
    expect(this.#log.appendSlice({ prevIndex, prevTerm: this.#term + 1, entries }, prevIndex)).toBeUndefined()
  }

  #handOut(): void {
    const { unstable } = this.#log
    const model = this.#model
    const entries = unstable.nextEntries()
    const snapshot = unstable.nextSnapshot
    expect(entries).toEqual(model.between(model.handed + 1, model.lastIndex + 1))
    expect(snapshot).toBe(model.isSnapshotHanded ? undefined : model.snapshot)
    unstable.acceptInProgress()
    model.handed = model.lastIndex
    model.isSnapshotHanded = model.snapshot !== undefined
    if (entries.length > 0 || snapshot !== undefined) this.#writes.push({ snapshot, entries })
  }

  #write(): void {
    const write = this.#writes.shift()
    if (write === undefined) return
    const { snapshot, entries } = write
    if (snapshot !== undefined) this.#storage.applySnapshot(snapshot)
    this.#storage.append(entries)
    const last = entries.at(-1)
    if (last !== undefined) this.#log.unstable.stableTo(last.index, last.term)
    if (snapshot !== undefined) {
      this.#log.unstable.stableSnapshotTo(snapshot.index)
      // A newer one may be in flight.
      if (snapshot.index > this.#model.applied) {
        this.#log.appliedTo(snapshot.index, 0)
        this.#model.applied = snapshot.index
        this.#model.applying = Math.max(this.#model.applying, snapshot.index)
      }
    }
    this.#model.written(write)
  }

  #commit(): void {
    const to = this.#from(this.#model.prev.index, this.#model.lastIndex)
    this.#log.commitTo(to)
    this.#model.committed = Math.max(this.#model.committed, to)
  }

  #apply(): void {
    const model = this.#model
    const to = this.#mayApplyUnstable ? model.committed : Math.min(model.committed, model.durable)
    const expected = model.snapshot === undefined ? model.between(model.applying + 1, to + 1) : []
    const next = this.#log.nextCommitted(this.#mayApplyUnstable)
    expect(next).toEqual(expected)
    const last = next.at(-1)
    if (last !== undefined) {
      this.#log.acceptApplying(last.index, 0, this.#mayApplyUnstable)
      model.applying = last.index
    }
    if (model.snapshot !== undefined) return
    model.applied = this.#from(model.applied, model.applying)
    this.#log.appliedTo(model.applied, 0)
  }

  #compact(): void {
    const model = this.#model
    const to = Math.min(model.applied, model.durable, this.#storage.lastIndex())
    if (model.snapshot !== undefined || to <= model.prev.index) return
    const index = this.#from(model.prev.index + 1, to)
    this.#storage.compact(index)
    model.prev = { index, term: model.term(index)! }
    model.entries = model.between(index + 1, model.lastIndex + 1)
  }

  #restore(): void {
    const model = this.#model
    const index = model.committed + 1 + this.#below(5)
    this.#term++
    const snapshot = { index, term: this.#term, confState: noMembers, data: noBytes }
    this.#log.restore(snapshot)
    model.prev = { index, term: this.#term }
    model.entries = []
    Object.assign(model, { durable: index, handed: index, committed: index, snapshot, isSnapshotHanded: false })
  }

  #compare(): void {
    const [log, model] = [this.#log, this.#model]
    const { firstIndex, lastIndex, committed, applied, applying } = log
    expect({ firstIndex, lastIndex, committed, applied, applying }).toEqual({
      firstIndex: model.prev.index + 1,
      lastIndex: model.lastIndex,
      committed: model.committed,
      applied: model.applied,
      applying: model.applying,
    })
    expect(log.unstable.offset).toBe(model.durable + 1)
    for (let index = Math.max(0, model.prev.index - 2); index <= model.lastIndex + 2; index++) {
      expect(log.termOrZero(index)).toBe(model.term(index) ?? 0)
    }
    const from = this.#from(model.prev.index + 1, model.lastIndex + 1)
    const to = this.#from(from, model.lastIndex + 1)
    const maxBytes = [0, 30, 100, Number.POSITIVE_INFINITY][this.#below(4)]!
    expect(log.slice(from, to, maxBytes)).toEqual(fitting(model.between(from, to), maxBytes))
    const at = this.#from(model.prev.index, model.lastIndex)
    const term = this.#below(this.#term + 2)
    const agreeing = [...model.entries.map(({ index }) => index), model.prev.index].filter(
      (index) => index <= at && model.term(index)! <= term && model.term(index) !== 0,
    )
    if (agreeing.length > 0) expect(log.findConflictByTerm(at, term).index).toBe(Math.max(...agreeing))
    const lastTerm = model.term(model.lastIndex)!
    expect(log.isUpToDate(at, term)).toBe(term > lastTerm || (term === lastTerm && at >= model.lastIndex))
  }

  #newEntries(from: number, count: number): Entry[] {
    return Array.from({ length: count }, (_, at): Entry => {
      const data = new Uint8Array(this.#below(30))
      return { type: 'normal', term: this.#term, index: from + at, data, context: noBytes }
    })
  }

  /** A random number from `low` to `high`, both included. */
  #from(low: number, high: number): number {
    return low + this.#below(high - low + 1)
  }

  #below(bound: number): number {
    return randomBelow(this.#random, bound)
  }
}

/** The first entries that fit into `maxBytes` together, at least one. */
function fitting(entries: readonly Entry[], maxBytes: number): Entry[] {
  let bytes = 0
  return entries.filter((entry, at) => {
    bytes += entryBytes(entry)
    return at === 0 || bytes <= maxBytes
  })
}

describe('a log under random appends, truncations, late writes, compactions and restores', () => {
  it('matches a list model, and returns each entry for writing and applying at the right time', async () => {
    await forSeeds(seedCount, (_seed, random) => {
      const run = new Run(random)
      for (let step = 0; step < stepCount; step++) run.step()
    })
  })
})
