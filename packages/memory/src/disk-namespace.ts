import type { Random } from '@stratakv/core'
import type { DiskFile } from './disk-file.ts'
import { pickOutcomes } from './power-cut.ts'

/** Maximum number of unsynced directory changes. Beyond it the oldest become durable, as on a real file system. */
const maxPendingCount = 65_536

/** A directory. Only {@link DiskNamespace} changes its entries. */
export class DiskDirectory {
  readonly kind = 'directory' as const
  readonly id: number
  /** Entries that readers see. */
  readonly entries = new Map<string, DiskNode>()
  /** Entries that survive any power failure. */
  readonly durable = new Map<string, DiskNode>()

  constructor(id: number) {
    this.id = id
  }
}

export type DiskNode = DiskFile | DiskDirectory

/** A new value for one entry of a directory. An undefined `node` removes the name. */
export interface Slot {
  readonly directory: DiskDirectory
  readonly name: string
  readonly node: DiskNode | undefined
}

/**
 * An atomic change to one or two directory entries. It can survive a crash only if all earlier changes that it depends
 * on do, such as changes to the same name. A change depends on every earlier change whose `writeSet` intersects its
 * `dependencies`.
 */
interface NameChange {
  /** Sequence number of the change on this disk, starting at 0. */
  readonly seq: number
  readonly slots: readonly Slot[]
  readonly touches: ReadonlySet<string>
  readonly needs: ReadonlySet<string>
}

/**
 * The namespace of a disk: its visible directory entries, the durable ones, and the unsynced changes between the two,
 * oldest first.
 */
export class DiskNamespace {
  readonly root: DiskDirectory
  #pending: NameChange[] = []
  #changeCount = 0
  #directoryCount = 0

  constructor() {
    this.root = this.newDirectory()
  }

  /** Creates a directory that is not linked yet. */
  newDirectory(): DiskDirectory {
    return new DiskDirectory(this.#directoryCount++)
  }

  /** Number of changes so far. Pass it to {@link makeDurable} to persist only the changes made up to this point. */
  get changeSeq(): number {
    return this.#changeCount
  }

  /** Links a node, durably and immediately. Only for a new disk that is not in use yet. */
  restore({ directory, name, node }: Slot & { readonly node: DiskNode }): void {
    directory.entries.set(name, node)
    directory.durable.set(name, node)
    if (node.kind === 'file') node.retain()
  }

  /** Links a node under a name, or unlinks the name. */
  set(slot: Slot): void {
    const replaced = slot.directory.entries.get(slot.name)
    const needs = [slotKey(slot)]
    // Removing a directory depends on all changes inside it. Otherwise a file that was moved out of it could lose both names.
    if (slot.node === undefined && replaced?.kind === 'directory') needs.push(insideKey(replaced))
    this.#record([slot], needs, [slotKey(slot)])
  }

  /**
   * Moves a node from one name to another. `newDirectories` are the directories on the path to the new name that are not on the path to the old
   * one.
   */
  move(from: Slot, to: Slot, newDirectories: readonly DiskDirectory[]): void {
    const needs = [slotKey(from), slotKey(to)]
    // The move depends on the changes that linked these directories: if one of them were lost, the node would have
    // neither its old nor its new name. This also prevents a cycle after a crash, when directory A is moved out of B
    // and then B into A.
    for (const directory of newDirectories) needs.push(nameKey(directory))
    const replaced = to.directory.entries.get(to.name)
    if (replaced?.kind === 'directory') needs.push(insideKey(replaced))
    this.#record([{ ...from, node: undefined }, to], needs, [slotKey(from), slotKey(to)])
  }

  /** Makes the entries of `directory` durable as of `changeSeq`, along with all changes that they depend on. */
  makeDurable(directory: DiskDirectory, changeSeq: number): void {
    const needed = new Set([insideKey(directory)])
    const persisted: NameChange[] = []
    const rest: NameChange[] = []
    for (let index = this.#pending.length - 1; index >= 0; index--) {
      const change = this.#pending[index]!
      if (change.seq < changeSeq && intersects(change.touches, needed)) {
        for (const key of change.needs) needed.add(key)
        persisted.push(change)
      } else {
        rest.push(change)
      }
    }
    for (const change of persisted.reverse()) persistChange(change)
    this.#pending = rest.reverse()
  }

  /**
   * Returns one possible set of entries for each directory after a power failure at this point. Directories that are
   * missing from the result keep their durable entries.
   */
  afterPowerCut(random: Random): Map<DiskDirectory, Map<string, DiskNode>> {
    const survivors = new Map<DiskDirectory, Map<string, DiskNode>>()
    const lost = new Set<string>()
    const outcomes = pickOutcomes(this.#pending.length, random)
    for (const [index, change] of this.#pending.entries()) {
      // A directory change is atomic, so a torn one counts as lost.
      if (outcomes[index] !== 'kept' || intersects(change.needs, lost)) {
        for (const key of change.touches) lost.add(key)
        continue
      }
      for (const { directory, name, node } of change.slots) {
        const entries = survivors.get(directory) ?? new Map(directory.durable)
        survivors.set(directory, entries)
        if (node === undefined) entries.delete(name)
        else entries.set(name, node)
      }
    }
    return survivors
  }

  #record(slots: readonly Slot[], needs: readonly string[], keys: readonly string[]): void {
    const touches = new Set(keys)
    for (const { directory, name, node } of slots) {
      touches.add(insideKey(directory))
      const replaced = directory.entries.get(name)
      if (replaced?.kind === 'file') replaced.release()
      if (node === undefined) {
        directory.entries.delete(name)
        continue
      }
      directory.entries.set(name, node)
      if (node.kind === 'file') node.retain()
      else touches.add(nameKey(node))
    }
    this.#pending.push({ seq: this.#changeCount++, slots, touches, needs: new Set(needs) })
    if (this.#pending.length > maxPendingCount) persistChange(this.#pending.shift()!)
  }
}

function slotKey({ directory, name }: Slot): string {
  return `slot ${directory.id}/${name}`
}

function insideKey(directory: DiskDirectory): string {
  return `inside ${directory.id}`
}

function nameKey(directory: DiskDirectory): string {
  return `name of ${directory.id}`
}

function persistChange(change: NameChange): void {
  for (const { directory, name, node } of change.slots) {
    if (node === undefined) directory.durable.delete(name)
    else directory.durable.set(name, node)
  }
}

function intersects(left: ReadonlySet<string>, right: ReadonlySet<string>): boolean {
  for (const key of left) if (right.has(key)) return true
  return false
}
