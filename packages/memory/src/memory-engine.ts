import {
  ClosedError,
  type ColumnFamily,
  columnFamilies,
  compareBytes,
  type EngineIterator,
  type EngineSnapshot,
  type EngineWriteOptions,
  emptyBytes,
  type IterateOptions,
  type KeyChange,
  type KvEngine,
  type MemoryUsage,
} from '@stratakv/core'
import {
  assert,
  checkArgument,
  checkBytes,
  engineWriteOptionsCheck,
  is,
  keyChangeCheck,
  unreachable,
} from '@stratakv/core/internal'
import { bytesBefore, CopyOnWriteTree, findValue, type TreeNode } from './copy-on-write-tree.ts'
import { TreeCursor } from './tree-cursor.ts'

/**
 * Creates an in-memory {@link KvEngine}. It is the reference implementation in tests, and `stratakv server --memory`
 * uses it.
 *
 * Every read, seek and step returns synchronously, and a write has taken effect by the time the call returns its
 * promise. Keys and values are copied on write and returned without a copy. A snapshot takes constant time.
 */
export function createMemoryEngine(): KvEngine {
  return new MemoryEngine()
}

/**
 * The closed state of an engine, snapshot or iterator. An object also counts as closed if any ancestor (see `parent`)
 * is closed, so the engine does not need to track its children. `name` appears in the ClosedError.
 */
interface Lifetime {
  isClosed: boolean
  readonly parent: Lifetime | undefined
  readonly name: string
}

function checkOpen(lifetime: Lifetime): void {
  for (let current: Lifetime | undefined = lifetime; current !== undefined; current = current.parent) {
    if (current.isClosed) throw new ClosedError(current.name)
  }
}

function isOpen(lifetime: Lifetime): boolean {
  for (let current: Lifetime | undefined = lifetime; current !== undefined; current = current.parent)
    if (current.isClosed) return false
  return true
}

const batchCheck = is.arrayOf(keyChangeCheck)

class MemoryEngine implements KvEngine {
  readonly supports = { durable: false }
  readonly #trees: Record<ColumnFamily, CopyOnWriteTree> = {
    default: new CopyOnWriteTree(),
    lock: new CopyOnWriteTree(),
    write: new CopyOnWriteTree(),
    raft: new CopyOnWriteTree(),
  }
  readonly #lifetime: Lifetime = { isClosed: false, parent: undefined, name: 'engine' }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('key', key)
    checkOpen(this.#lifetime)
    return findValue(this.#trees[cf].root, key)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    checkOpen(this.#lifetime)
    const root = this.#trees[cf].root
    return keys.map((key) => findValue(root, key))
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    checkOpen(this.#lifetime)
    return new MemoryIterator(this.#trees[cf].freeze(), options, this.#lifetime)
  }

  async write(batch: readonly KeyChange[], options: EngineWriteOptions): Promise<void> {
    checkArgument('batch', batch, batchCheck)
    checkArgument('options', options, engineWriteOptionsCheck)
    checkOpen(this.#lifetime)
    // All keys are checked first, so that a bad key does not leave half of the batch written.
    for (const change of batch) assert(change.key.length > 0, 'key must not be empty')
    for (const change of batch) {
      const tree = this.#trees[change.cf]
      switch (change.type) {
        case 'put':
          tree.put(copyBytes(change.key), copyBytes(change.value))
          break
        case 'delete':
          tree.remove(change.key)
          break
        default:
          unreachable(change)
      }
    }
  }

  memoryUsage(): MemoryUsage[] {
    checkOpen(this.#lifetime)
    const bytes = columnFamilies.reduce((sum, cf) => sum + this.#trees[cf].root.bytes, 0)
    return [{ owner: 'engine-data', space: 'js', bytes }]
  }

  async syncWal(): Promise<void> {
    checkOpen(this.#lifetime)
  }

  snapshot(): EngineSnapshot {
    checkOpen(this.#lifetime)
    const roots = {} as Record<ColumnFamily, TreeNode>
    for (const cf of columnFamilies) roots[cf] = this.#trees[cf].freeze()
    return new MemorySnapshot(roots, this.#lifetime)
  }

  async deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, options: EngineWriteOptions): Promise<void> {
    checkArgument('cf', cf, is.columnFamily)
    checkBytes('start', start)
    checkBytes('end', end)
    checkArgument('options', options, engineWriteOptionsCheck)
    checkOpen(this.#lifetime)
    this.#trees[cf].removeRange(start, end)
  }

  async approximateSizeBytes(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<number> {
    checkOpen(this.#lifetime)
    const root = this.#trees[cf].root
    const bytesBeforeStart = bytesBefore(root, start)
    return Math.max(0, (end.length === 0 ? root.bytes : bytesBefore(root, end)) - bytesBeforeStart)
  }

  async close(): Promise<void> {
    this.#lifetime.isClosed = true
  }
}

/**
 * Returns a copy of `bytes`. Does not use `slice()`, which returns a view when called on a Buffer. Allocating and
 * calling `set` is faster than `new Uint8Array(bytes)`.
 */
function copyBytes(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(bytes.length)
  copy.set(bytes)
  return copy
}

class MemorySnapshot implements EngineSnapshot {
  #roots: Record<ColumnFamily, TreeNode> | undefined
  readonly #lifetime: Lifetime

  constructor(roots: Record<ColumnFamily, TreeNode>, parent: Lifetime) {
    this.#roots = roots
    this.#lifetime = { isClosed: false, parent, name: 'engine snapshot' }
  }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    return findValue(this.#root(cf), key)
  }

  getMany(cf: ColumnFamily, keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    const root = this.#root(cf)
    return keys.map((key) => findValue(root, key))
  }

  iterate(cf: ColumnFamily, options: IterateOptions = {}): EngineIterator {
    return new MemoryIterator(this.#root(cf), options, this.#lifetime)
  }

  release(): void {
    this.#lifetime.isClosed = true
    this.#roots = undefined
  }

  #root(cf: ColumnFamily): TreeNode {
    checkOpen(this.#lifetime)
    return this.#roots![cf]
  }
}

class MemoryIterator implements EngineIterator {
  readonly #lower: Uint8Array
  readonly #upper: Uint8Array
  readonly #keysOnly: boolean
  readonly #lifetime: Lifetime
  /** Undefined after `close`, so that a closed iterator does not keep an old version of the tree in memory. */
  #cursor: TreeCursor | undefined
  #isInBounds = false

  constructor(root: TreeNode, options: IterateOptions, parent: Lifetime) {
    this.#lower = options.lowerBound === undefined ? emptyBytes : new Uint8Array(options.lowerBound)
    this.#upper = options.upperBound === undefined ? emptyBytes : new Uint8Array(options.upperBound)
    this.#keysOnly = options.keysOnly ?? false
    this.#lifetime = { isClosed: false, parent, name: 'engine iterator' }
    this.#cursor = new TreeCursor(root)
  }

  get valid(): boolean {
    return this.#isInBounds && isOpen(this.#lifetime)
  }

  get key(): Uint8Array {
    return this.#requireValidCursor().key
  }

  get value(): Uint8Array {
    const cursor = this.#requireValidCursor()
    return this.#keysOnly ? emptyBytes : cursor.value
  }

  seek(key: Uint8Array): boolean {
    const cursor = this.#requireCursor()
    return this.#updateValid(cursor.seek(compareBytes(key, this.#lower) < 0 ? this.#lower : key))
  }

  seekForPrev(key: Uint8Array): boolean {
    const cursor = this.#requireCursor()
    const isPastUpperBound = this.#upper.length > 0 && compareBytes(key, this.#upper) >= 0
    return this.#updateValid(isPastUpperBound ? cursor.seekForPrev(this.#upper, false) : cursor.seekForPrev(key, true))
  }

  seekToFirst(): boolean {
    const cursor = this.#requireCursor()
    return this.#updateValid(this.#lower.length > 0 ? cursor.seek(this.#lower) : cursor.seekToFirst())
  }

  seekToLast(): boolean {
    const cursor = this.#requireCursor()
    return this.#updateValid(this.#upper.length > 0 ? cursor.seekForPrev(this.#upper, false) : cursor.seekToLast())
  }

  next(): boolean {
    return this.#updateValid(this.#requireValidCursor().next())
  }

  prev(): boolean {
    return this.#updateValid(this.#requireValidCursor().previous())
  }

  close(): void {
    this.#lifetime.isClosed = true
    this.#isInBounds = false
    this.#cursor = undefined
  }

  #requireCursor(): TreeCursor {
    checkOpen(this.#lifetime)
    return this.#cursor!
  }

  #requireValidCursor(): TreeCursor {
    const cursor = this.#requireCursor()
    assert(this.#isInBounds, 'iterator must be valid')
    return cursor
  }

  /**
   * Updates the iterator's validity after a move. Checks both bounds, because a forward seek can land past the upper
   * bound and a backward seek before the lower bound.
   */
  #updateValid(found: boolean): boolean {
    const cursor = this.#cursor!
    this.#isInBounds =
      found &&
      (this.#upper.length === 0 || compareBytes(cursor.key, this.#upper) < 0) &&
      (this.#lower.length === 0 || compareBytes(cursor.key, this.#lower) >= 0)
    return this.#isInBounds
  }
}
