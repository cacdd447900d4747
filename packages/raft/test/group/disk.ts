import { type LogIndex, type Random, randomBelow, type Term } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { ConfState, Entry, HardState, RaftStorage, Snapshot } from '@stratakv/raft'
import { entryBytes } from '../../src/entry-bytes.ts'
import { raftCompactedError, raftSnapshotUnavailableError, raftUnavailableError } from '../../src/storage.ts'

/** The state machine after the entry at `index`. `digest` is computed from everything that was applied. */
export interface MachineState {
  readonly index: LogIndex
  readonly term: Term
  readonly confState: ConfState
  readonly digest: number
}

/**
 * The contents of a disk. Immutable: a write creates a new image. The log begins after `base`, which a snapshot or a
 * compaction has set.
 */
export interface Image {
  readonly hardState: HardState
  readonly base: { readonly index: LogIndex; readonly term: Term }
  readonly entries: readonly Entry[]
  readonly machine: MachineState
}

export interface Write {
  readonly hardState: HardState | undefined
  readonly entries: readonly Entry[]
  readonly snapshot: Snapshot | undefined
}

export function lastIndexOf({ base, entries }: Pick<Image, 'base' | 'entries'>): LogIndex {
  return base.index + entries.length
}

/** Undefined when the log does not have the entry. */
export function termAt({ base, entries }: Pick<Image, 'base' | 'entries'>, index: LogIndex): Term | undefined {
  return index === base.index ? base.term : entries[index - base.index - 1]?.term
}

function snapshotOf({ index, term, confState, digest }: MachineState): Snapshot {
  return { index, term, confState, data: new TextEncoder().encode(`${digest}`) }
}

export function machineOf({ index, term, confState, data }: Snapshot): MachineState {
  return { index, term, confState, digest: Number(new TextDecoder().decode(data)) }
}

export function written(image: Image, { hardState, entries, snapshot }: Write): Image {
  let { base, entries: log, machine } = image
  if (snapshot !== undefined && snapshot.index > machine.index) {
    base = { index: snapshot.index, term: snapshot.term }
    log = []
    machine = machineOf(snapshot)
  }
  const kept = entries.filter(({ index }) => index > base.index)
  if (kept.length > 0) {
    const count = kept[0]!.index - base.index - 1
    assert(count <= log.length, 'a log has no hole')
    log = [...log.slice(0, count), ...kept]
  }
  return { hardState: hardState ?? image.hardState, base, entries: log, machine }
}

function compacted(image: Image, index: LogIndex): Image {
  const { base, entries } = image
  if (index <= base.index) return image
  return { ...image, base: { index, term: termAt(image, index)! }, entries: entries.slice(index - base.index) }
}

/** A disk. Writes can be read immediately, but are durable only when they are synced. */
export class Disk implements RaftStorage {
  /** What the node reads. */
  image: Image
  /** The minimum that survives a crash. */
  durable: Image
  #unsynced: Write[] = []
  readonly #random: Random

  constructor(image: Image, random: Random) {
    this.image = image
    this.durable = image
    this.#random = random
  }

  write(write: Write): void {
    this.image = written(this.image, write)
    this.#unsynced.push(write)
  }

  sync(): void {
    this.durable = this.image
    this.#unsynced = []
  }

  /** Stores the state machine durably. The entries that it has applied must already be durable. */
  storeMachine(machine: MachineState): void {
    assert(termAt(this.durable, machine.index) === machine.term, 'what is applied is durable')
    this.image = { ...this.image, machine }
    this.durable = { ...this.durable, machine }
  }

  compact(index: LogIndex): void {
    assert(index <= this.durable.machine.index, 'only applied entries are compacted')
    this.image = compacted(this.image, index)
    this.durable = compacted(this.durable, index)
  }

  /**
   * Keeps a random number of the oldest unsynced writes and loses the others. `pendingWrites` are writes that had not
   * reached the disk yet.
   */
  crash(pendingWrites: readonly Write[]): void {
    const { index } = this.durable.machine
    const pending = [...this.#unsynced, ...pendingWrites]
    const kept = pending.slice(0, randomBelow(this.#random, pending.length + 1))
    let image = this.durable
    for (const write of kept) image = written(image, write)
    const { term, vote, commit } = image.hardState
    // A new commit index alone is not synced. What the state machine has applied was committed, so the host raises the index to that.
    this.image = { ...image, hardState: { term, vote, commit: Math.max(commit, image.machine.index, index) } }
    this.durable = this.image
    this.#unsynced = []
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.image.hardState, confState: this.image.machine.confState }
  }

  firstIndex(): LogIndex {
    return this.image.base.index + 1
  }

  lastIndex(): LogIndex {
    return lastIndexOf(this.image)
  }

  term(index: LogIndex): Term {
    if (index < this.image.base.index) throw raftCompactedError(index, this.firstIndex())
    const term = termAt(this.image, index)
    if (term === undefined) throw raftUnavailableError(index, this.lastIndex())
    return term
  }

  entries(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    const { base, entries } = this.image
    if (from <= base.index) throw raftCompactedError(from, this.firstIndex())
    if (to > this.lastIndex() + 1) throw raftUnavailableError(to - 1, this.lastIndex())
    const taken: Entry[] = []
    let bytes = 0
    for (let index = from; index < to; index++) {
      const entry = entries[index - base.index - 1]!
      bytes += entryBytes(entry)
      if (taken.length > 0 && bytes > maxBytes) break
      taken.push(entry)
    }
    return taken
  }

  snapshot(): Snapshot {
    if (randomBelow(this.#random, 4) === 0) throw raftSnapshotUnavailableError()
    return snapshotOf(this.image.machine)
  }
}
