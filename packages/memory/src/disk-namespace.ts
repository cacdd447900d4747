import type { Random } from '@stratakv/core'
import type { DiskFile } from './disk-file.ts'
import { pickOutcomes } from './power-failure.ts'

/**
 * Maximum number of unsynced directory changes. Above this limit, the oldest changes become durable, as on a real file
 * system.
 */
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
export interface DirectoryEntryUpdate {
  readonly directory: DiskDirectory
  readonly name: string
  readonly node: DiskNode | undefined
}

/**
 * An atomic change to one or two directory entries. It can survive a crash only if all earlier changes that it depends
 * on, such as changes to the same name, also survive. A change depends on every earlier change whose `writeSet`
 * intersects its `dependencies`. Both sets hold keys from `entryKey`, `contentsKey` and `nameKey`.
 */
interface NamespaceChange {
  /** Sequence number of the change on this disk, starting at 0. */
  readonly seq: number
  readonly updates: readonly DirectoryEntryUpdate[]
  readonly writeSet: ReadonlySet<string>
  readonly dependencies: ReadonlySet<string>
}

/**
 * The namespace of a disk: its visible directory entries, the durable ones, and the unsynced changes between the two,
 * oldest first.
 */
export class DiskNamespace {
  readonly root: DiskDirectory
  #pending: NamespaceChange[] = []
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
  restore({ directory, name, node }: DirectoryEntryUpdate & { readonly node: DiskNode }): void {
    directory.entries.set(name, node)
    directory.durable.set(name, node)
    if (node.kind === 'file') node.retain()
  }

  /** Links a node under a name, or unlinks the name. */
  set(update: DirectoryEntryUpdate): void {
    const replaced = update.directory.entries.get(update.name)
    const dependencies = [entryKey(update)]
    // Removing a directory depends on all changes inside it. Otherwise a file that was moved out of it could be
    // missing from both its old and its new location after a crash.
    if (update.node === undefined && replaced?.kind === 'directory') dependencies.push(contentsKey(replaced))
    this.#record([update], dependencies, [entryKey(update)])
  }

  /**
   * Moves a node from one name to another. `newDirectories` are the directories on the path to the new name that are not on the path to the old
   * one.
   */
  move(from: DirectoryEntryUpdate, to: DirectoryEntryUpdate, newDirectories: readonly DiskDirectory[]): void {
    const dependencies = [entryKey(from), entryKey(to)]
    // The move depends on the changes that linked these directories: if one of them were lost, the node would be
    // unreachable under both its old and its new name. This also prevents a cycle after a crash, when directory A is
    // moved out of B and then B into A.
    for (const directory of newDirectories) dependencies.push(nameKey(directory))
    const replaced = to.directory.entries.get(to.name)
    if (replaced?.kind === 'directory') dependencies.push(contentsKey(replaced))
    this.#record([{ ...from, node: undefined }, to], dependencies, [entryKey(from), entryKey(to)])
  }

  /** Makes the entries of `directory` durable as of `changeSeq`, along with all changes that they depend on. */
  makeDurable(directory: DiskDirectory, changeSeq: number): void {
    const needed = new Set([contentsKey(directory)])
    const persisted: NamespaceChange[] = []
    const stillPending: NamespaceChange[] = []
    for (let index = this.#pending.length - 1; index >= 0; index--) {
      const change = this.#pending[index]!
      if (change.seq < changeSeq && intersects(change.writeSet, needed)) {
        for (const key of change.dependencies) needed.add(key)
        persisted.push(change)
      } else {
        stillPending.push(change)
      }
    }
    for (const change of persisted.reverse()) persistChange(change)
    this.#pending = stillPending.reverse()
  }

  /**
   * Returns one possible set of entries for each directory after a power failure at this point. Directories that are
   * missing from the result keep their durable entries.
   */
  afterPowerFailure(random: Random): Map<DiskDirectory, Map<string, DiskNode>> {
    const survivors = new Map<DiskDirectory, Map<string, DiskNode>>()
    const lost = new Set<string>()
    const outcomes = pickOutcomes(this.#pending.length, random)
    for (const [index, change] of this.#pending.entries()) {
      // A directory change is atomic, so a torn one counts as lost.
      if (outcomes[index] !== 'kept' || intersects(change.dependencies, lost)) {
        for (const key of change.writeSet) lost.add(key)
        continue
      }
      for (const { directory, name, node } of change.updates) {
        const entries = survivors.get(directory) ?? new Map(directory.durable)
        survivors.set(directory, entries)
        if (node === undefined) entries.delete(name)
        else entries.set(name, node)
      }
    }
    return survivors
  }

  #record(updates: readonly DirectoryEntryUpdate[], dependencies: readonly string[], keys: readonly string[]): void {
    const writeSet = new Set(keys)
    for (const { directory, name, node } of updates) {
      writeSet.add(contentsKey(directory))
      const replaced = directory.entries.get(name)
      if (replaced?.kind === 'file') replaced.release()
      if (node === undefined) {
        directory.entries.delete(name)
        continue
      }
      directory.entries.set(name, node)
      if (node.kind === 'file') node.retain()
      else writeSet.add(nameKey(node))
    }
    this.#pending.push({ seq: this.#changeCount++, updates, writeSet, dependencies: new Set(dependencies) })
    if (this.#pending.length > maxPendingCount) persistChange(this.#pending.shift()!)
  }
}

function entryKey({ directory, name }: DirectoryEntryUpdate): string {
  return `slot ${directory.id}/${name}`
}

function contentsKey(directory: DiskDirectory): string {
  return `inside ${directory.id}`
}

/** The dependency key for the link to `directory` from its parent. */
function nameKey(directory: DiskDirectory): string {
  return `name of ${directory.id}`
}

function persistChange(change: NamespaceChange): void {
  for (const { directory, name, node } of change.updates) {
    if (node === undefined) directory.durable.delete(name)
    else directory.durable.set(name, node)
  }
}

function intersects(left: ReadonlySet<string>, right: ReadonlySet<string>): boolean {
  for (const key of left) if (right.has(key)) return true
  return false
}
