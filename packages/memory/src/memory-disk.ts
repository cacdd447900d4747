import {
  compareBytes,
  type DirectoryEntry,
  type DiskSpace,
  type File,
  FileExistsError,
  FileIoError,
  type FileLock,
  FileLockedError,
  FileNotFoundError,
  type FileStatus,
  type FileSystem,
  type FileSystemSupports,
  GiB,
  type OpenMode,
  type Random,
} from '@stratakv/core'
import { checkArgument, is, openModeCheck } from '@stratakv/core/internal'
import { DiskFile } from './disk-file.ts'
import { type DiskDirectory, DiskNamespace, type DiskNode } from './disk-namespace.ts'
import { DiskUsage } from './disk-usage.ts'
import { type FileHost, MemoryFile } from './memory-file.ts'

/** The randomness that decides what survives a simulated power failure. */
export interface MemoryDiskDeps {
  /** The default RNG for `cloneAfterPowerFailure`. */
  readonly random: Random
}

/** The capacity and durability of a {@link MemoryDisk}. */
export interface MemoryDiskOptions {
  /**
   * Default 4 GiB, so that a runaway test fails before the machine runs out of memory. Holes in sparse files do not
   * count.
   */
  readonly capacityBytes?: number
  /**
   * The value of `supports.durable`. Set it in a test or simulation in which the disk models a real one and outlives
   * the node that uses it. The data is in memory either way. Default: false.
   */
  readonly durable?: boolean
}

/** A sync event. Each sync emits two: `before` anything becomes durable, and `after`. */
export interface SyncPoint {
  readonly phase: 'before' | 'after'
  /** `file` for File.sync, `directory` for syncDirectory. */
  readonly kind: 'file' | 'directory'
  readonly path: string
  /**
   * Sequence number of the sync, from 1. Both kinds are counted together, and both phases of a sync have the same
   * number.
   */
  readonly seq: number
}

/** Counts of completed syncs. */
export interface SyncCounts {
  readonly fileCount: number
  readonly directoryCount: number
}

/** An in-memory file system that can simulate a power failure. */
export interface MemoryDisk extends FileSystem {
  readonly syncs: SyncCounts
  /**
   * Returns a new disk in one of the states that a power failure at this point could produce. Synced data is preserved.
   * Each unsynced write is independently kept, lost, or torn at 512-byte sectors. Each unsynced directory change is
   * kept or lost; a rename is atomic. The new disk has no locks. This disk and its open files are unaffected.
   */
  cloneAfterPowerFailure(random?: Random): MemoryDisk
  /**
   * Calls `listener` synchronously before and after every sync; it may clone the disk at that point. Returns an
   * unsubscribe function.
   */
  onSync(listener: (point: SyncPoint) => void): () => void
}

const memoryDiskDepsCheck = is.object<MemoryDiskDeps>({ random: is.random })
const memoryDiskOptionsCheck = is.options<MemoryDiskOptions>({ capacityBytes: is.nonNegative, durable: is.boolean })

/** Creates an empty file system in memory, which can simulate power failures. */
export function createMemoryDisk(deps: MemoryDiskDeps, options: MemoryDiskOptions = {}): MemoryDisk {
  checkArgument('deps', deps, memoryDiskDepsCheck)
  checkArgument('options', options, memoryDiskOptionsCheck)
  return new SimulatedDisk(deps, options)
}

/** A resolved path: its directories, its last component, and the node there, if any. */
interface ResolvedPath {
  /** The directories on the path, from the root to `directory`, which is the parent of `name`. */
  readonly directories: readonly DiskDirectory[]
  readonly directory: DiskDirectory
  readonly name: string
  readonly node: DiskNode | undefined
}

class SimulatedDisk implements MemoryDisk, FileHost {
  readonly supports: FileSystemSupports
  readonly usage: DiskUsage
  readonly #deps: MemoryDiskDeps
  readonly #options: MemoryDiskOptions
  readonly #namespace = new DiskNamespace()
  readonly #lockedPaths = new Set<string>()
  readonly #listeners = new Set<(point: SyncPoint) => void>()
  #syncs: SyncCounts = { fileCount: 0, directoryCount: 0 }

  constructor(deps: MemoryDiskDeps, options: MemoryDiskOptions) {
    this.#deps = deps
    this.#options = options
    this.supports = { link: true, allocate: true, durable: options.durable ?? false }
    this.usage = new DiskUsage(options.capacityBytes ?? GiB(4))
  }

  get syncs(): SyncCounts {
    return this.#syncs
  }

  async open(path: string, mode: OpenMode): Promise<File> {
    checkArgument('path', path, is.string)
    checkArgument('mode', mode, openModeCheck)
    await undefined
    const { directory, name, node } = this.#resolve(path, 'open')
    if (node !== undefined && mode === 'create-new') throw new FileExistsError(path)
    if (node?.kind === 'directory') throw new FileIoError(path, 'open', 'EISDIR')
    if (node !== undefined) return new MemoryFile(path, node, this, mode !== 'read')
    if (mode === 'read' || mode === 'write') throw new FileNotFoundError(path)
    const created = new DiskFile(this.usage)
    this.#namespace.set({ directory, name, node: created })
    return new MemoryFile(path, created, this, true)
  }

  async createDirectory(path: string): Promise<void> {
    await undefined
    const components = splitPath(path)
    let directory = this.#namespace.root
    for (const [index, name] of components.entries()) {
      const node = directory.entries.get(name)
      if (node?.kind === 'file') {
        throw index === components.length - 1
          ? new FileExistsError(path)
          : new FileIoError(path, 'createDirectory', 'ENOTDIR')
      }
      const next = node ?? this.#namespace.newDirectory()
      if (node === undefined) this.#namespace.set({ directory, name, node: next })
      directory = next
    }
  }

  async list(path: string): Promise<DirectoryEntry[]> {
    await undefined
    const encoder = new TextEncoder()
    return [...this.#resolveDirectory(path, 'list').entries]
      .map(([name, { kind }]) => ({ bytes: encoder.encode(name), name, kind }))
      .sort((left, right) => compareBytes(left.bytes, right.bytes))
      .map(({ name, kind }) => ({ name, kind }))
  }

  async stat(path: string): Promise<FileStatus | undefined> {
    await undefined
    const node = this.#find(path)
    if (node === undefined) return undefined
    return node.kind === 'file' ? { kind: 'file', sizeBytes: node.sizeBytes } : { kind: 'directory', sizeBytes: 0 }
  }

  async rename(from: string, to: string): Promise<void> {
    await undefined
    const source = this.#resolve(from, 'rename')
    if (source.node === undefined) throw new FileNotFoundError(from)
    const target = this.#resolve(to, 'rename')
    // Both paths refer to the same file, so the rename is a no-op, as in POSIX rename(2).
    if (source.node === target.node) return
    checkRenameTarget(source.node, target, from)
    this.#namespace.move(
      { directory: source.directory, name: source.name, node: undefined },
      { directory: target.directory, name: target.name, node: source.node },
      target.directories.filter((directory) => !source.directories.includes(directory)),
    )
  }

  async link(existing: string, path: string): Promise<void> {
    await undefined
    const { node } = this.#resolve(existing, 'link')
    if (node === undefined) throw new FileNotFoundError(existing)
    if (node.kind === 'directory') throw new FileIoError(existing, 'link', 'EPERM')
    const target = this.#resolve(path, 'link')
    if (target.node !== undefined) throw new FileExistsError(path)
    this.#namespace.set({ directory: target.directory, name: target.name, node })
  }

  async remove(path: string): Promise<void> {
    await undefined
    const { directory, name, node } = this.#resolve(path, 'remove')
    if (node === undefined) throw new FileNotFoundError(path)
    if (node.kind === 'directory') throw new FileIoError(path, 'remove', 'EISDIR')
    this.#namespace.set({ directory, name, node: undefined })
  }

  async removeDirectory(path: string): Promise<void> {
    await undefined
    if (this.#find(path) === undefined) return
    const { directory, name, node } = this.#resolve(path, 'removeDirectory')
    if (node?.kind === 'file') throw new FileIoError(path, 'removeDirectory', 'ENOTDIR')
    if (node !== undefined) this.#removeContents(node)
    this.#namespace.set({ directory, name, node: undefined })
  }

  async syncDirectory(path: string): Promise<void> {
    const changeSeq = this.#namespace.changeSeq
    await undefined
    const directory = this.#resolveDirectory(path, 'syncDirectory')
    this.#sync('directory', path, () => this.#namespace.makeDurable(directory, changeSeq))
  }

  async lock(path: string): Promise<FileLock> {
    await undefined
    const { node } = this.#resolve(path, 'lock')
    if (node?.kind === 'directory') throw new FileIoError(path, 'lock', 'EISDIR')
    const key = splitPath(path).join('/')
    if (this.#lockedPaths.has(key)) throw new FileLockedError(path, 'another user of this memory disk')
    this.#lockedPaths.add(key)
    let released = false
    return {
      release: async () => {
        if (released) return
        released = true
        this.#lockedPaths.delete(key)
      },
    }
  }

  async diskSpace(path: string): Promise<DiskSpace> {
    await undefined
    if (this.#find(path) === undefined) throw new FileNotFoundError(path)
    return this.usage.space
  }

  cloneAfterPowerFailure(random: Random = this.#deps.random): MemoryDisk {
    const clone = new SimulatedDisk(this.#deps, this.#options)
    const survivors = this.#namespace.afterPowerFailure(random)
    const files = new Map<DiskFile, DiskFile>()
    const copy = (source: DiskDirectory, target: DiskDirectory): void => {
      for (const [name, node] of survivors.get(source) ?? source.durable) {
        let cloned: DiskNode
        if (node.kind === 'directory') {
          cloned = clone.#namespace.newDirectory()
          copy(node, cloned)
        } else {
          // A hard-linked file is copied only once, and all of its links in the clone refer to that copy.
          cloned = files.get(node) ?? node.afterPowerFailure(random, clone.usage)
          files.set(node, cloned)
        }
        clone.#namespace.restore({ directory: target, name, node: cloned })
      }
    }
    copy(this.#namespace.root, clone.#namespace.root)
    return clone
  }

  onSync(listener: (point: SyncPoint) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  runSync(path: string, persist: () => void): void {
    this.#sync('file', path, persist)
  }

  #sync(kind: SyncPoint['kind'], path: string, persist: () => void): void {
    const seq = this.#syncs.fileCount + this.#syncs.directoryCount + 1
    for (const listener of this.#listeners) listener({ phase: 'before', kind, path, seq })
    persist()
    this.#syncs = {
      fileCount: this.#syncs.fileCount + (kind === 'file' ? 1 : 0),
      directoryCount: this.#syncs.directoryCount + (kind === 'directory' ? 1 : 0),
    }
    for (const listener of this.#listeners) listener({ phase: 'after', kind, path, seq })
  }

  /** Removes everything in a directory, one name at a time. */
  #removeContents(directory: DiskDirectory): void {
    for (const [name, node] of [...directory.entries]) {
      if (node.kind === 'directory') this.#removeContents(node)
      this.#namespace.set({ directory, name, node: undefined })
    }
  }

  /**
   * Returns the file or directory at `path`, or undefined if it does not exist or an intermediate path component is a
   * file.
   */
  #find(path: string): DiskNode | undefined {
    let node: DiskNode | undefined = this.#namespace.root
    for (const name of splitPath(path)) {
      if (node?.kind !== 'directory') return undefined
      node = node.entries.get(name)
    }
    return node
  }

  #resolveDirectory(path: string, operation: string): DiskDirectory {
    let node: DiskNode = this.#namespace.root
    for (const name of splitPath(path)) {
      if (node.kind === 'file') throw new FileIoError(path, operation, 'ENOTDIR')
      const next: DiskNode | undefined = node.entries.get(name)
      if (next === undefined) throw new FileNotFoundError(path)
      node = next
    }
    if (node.kind === 'file') throw new FileIoError(path, operation, 'ENOTDIR')
    return node
  }

  #resolve(path: string, operation: string): ResolvedPath {
    const components = splitPath(path)
    const name = components.pop()
    // The root has no name that could be opened, moved or removed.
    if (name === undefined) throw new FileIoError(path, operation, 'EISDIR')
    const directories = [this.#namespace.root]
    let directory = this.#namespace.root
    for (const component of components) {
      const node = directory.entries.get(component)
      if (node === undefined) throw new FileNotFoundError(path)
      if (node.kind === 'file') throw new FileIoError(path, operation, 'ENOTDIR')
      directories.push(node)
      directory = node
    }
    return { directories, directory, name, node: directory.entries.get(name) }
  }
}

function checkRenameTarget(source: DiskNode, target: ResolvedPath, path: string): void {
  const replaced = target.node
  if (source.kind === 'file') {
    if (replaced?.kind === 'directory') throw new FileIoError(path, 'rename', 'EISDIR')
    return
  }
  if (target.directories.includes(source)) throw new FileIoError(path, 'rename', 'EINVAL')
  if (replaced?.kind === 'file') throw new FileIoError(path, 'rename', 'ENOTDIR')
  if (replaced !== undefined && replaced.entries.size > 0) throw new FileIoError(path, 'rename', 'ENOTEMPTY')
}

/**
 * Splits a path into components. `.` and repeated slashes are ignored, and `..` removes the previous component. `a`
 * equals `/a`.
 */
function splitPath(path: string): string[] {
  const components: string[] = []
  for (const component of path.split('/')) {
    if (component === '..') components.pop()
    else if (component !== '' && component !== '.') components.push(component)
  }
  return components
}
