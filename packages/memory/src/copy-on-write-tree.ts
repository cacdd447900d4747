import { compareBytes, emptyBytes } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'

/**
 * Maximum entries per leaf and children per branch. A size of 32 was fastest in benchmarks: 64 makes node copies more
 * expensive, and 16 makes the tree deeper.
 */
const maxNodeSize = 32

/**
 * Size below which a node is merged with a sibling, if both fit in one node. It is a quarter of the maximum, so that a
 * split is not soon followed by a merge.
 */
const minNodeSize = maxNodeSize / 4

/**
 * A node of the tree, leaf or branch. Both kinds share one class, because monomorphic property access is faster.
 *
 * Invariants of a branch: for i > 0, `keys[i]` is greater than all keys in the subtree `children[i - 1]`, and not
 * greater than any key in the subtree `children[i]`. `keys[0]` is never compared. All leaves have the same depth. Only
 * a root may be empty.
 */
export class TreeNode {
  /**
   * The tree's generation (its number of `freeze` calls) when this node was created. If the tree's generation is now
   * higher, a frozen version may share the node.
   */
  readonly generation: number
  /** Total size of all keys and values in this subtree. */
  bytes: number
  readonly keys: Uint8Array[]
  /** Undefined in branches. */
  readonly values: Uint8Array[] | undefined
  /** Undefined in leaves. */
  readonly children: TreeNode[] | undefined

  constructor(
    generation: number,
    bytes: number,
    keys: Uint8Array[],
    values: Uint8Array[] | undefined,
    children: TreeNode[] | undefined,
  ) {
    this.generation = generation
    this.bytes = bytes
    this.keys = keys
    this.values = values
    this.children = children
  }
}

/** Index of the first key of a leaf that is >= `key`, or the number of keys. */
export function lowerBound(keys: readonly Uint8Array[], key: Uint8Array): number {
  return binarySearch(keys, 0, key, false)
}

/** Index of the child whose subtree contains `key`, or would contain it. */
export function childIndex(branch: TreeNode, key: Uint8Array): number {
  return binarySearch(branch.keys, 1, key, true) - 1
}

/**
 * Binary search in the sorted `keys` from index `low` on. Returns the index of the first key that is > `key` if
 * `skipEqual` (upper bound), else of the first that is >= `key` (lower bound).
 *
 * The keys of a node often begin with the same bytes. A prefix that `key` shares with both ends of the remaining
 * interval is shared by all keys between them, so comparisons start after it. That makes lookups of 24-byte keys that
 * differ in the last six bytes a third faster.
 */
function binarySearch(keys: readonly Uint8Array[], low: number, key: Uint8Array, skipEqual: boolean): number {
  let high = keys.length
  let lowPrefixLength = 0
  let highPrefixLength = 0
  while (low < high) {
    const middle = (low + high) >>> 1
    const middleKey = keys[middle]!
    const length = Math.min(middleKey.length, key.length)
    let at = Math.min(lowPrefixLength, highPrefixLength)
    while (at < length && middleKey[at] === key[at]) at++
    const order = at < length ? middleKey[at]! - key[at]! : middleKey.length - key.length
    if (order < 0 || (order === 0 && skipEqual)) {
      low = middle + 1
      lowPrefixLength = at
    } else {
      high = middle
      highPrefixLength = at
    }
  }
  return low
}

/** Looks up `key` in the tree rooted at `root`. */
export function findValue(root: TreeNode, key: Uint8Array): Uint8Array | undefined {
  let node = root
  while (node.children !== undefined) node = node.children[childIndex(node, key)]!
  const index = lowerBound(node.keys, key)
  const found = node.keys[index]
  return found !== undefined && compareBytes(found, key) === 0 ? node.values![index] : undefined
}

/**
 * Total size of all entries whose keys are less than `key`. Runs in O(log n), because each node stores the size of its
 * subtree.
 */
export function bytesBefore(root: TreeNode, key: Uint8Array): number {
  let node = root
  let bytes = 0
  while (node.children !== undefined) {
    const index = childIndex(node, key)
    for (let earlier = 0; earlier < index; earlier++) bytes += node.children[earlier]!.bytes
    node = node.children[index]!
  }
  const end = lowerBound(node.keys, key)
  for (let index = 0; index < end; index++) bytes += node.keys[index]!.length + node.values![index]!.length
  return bytes
}

/**
 * An ordered map from byte strings to byte strings, implemented as a copy-on-write B+tree. Nodes are modified in place,
 * except that a node which a frozen version may share is copied first. So `freeze` is O(1), and the first write to each
 * node afterwards copies that node.
 *
 * Keys and values must not be modified after insertion.
 */
export class CopyOnWriteTree {
  #generation = 0
  #root = new TreeNode(0, 0, [], [], undefined)

  /** The current root. Valid only until the next modification; use `freeze` for a stable version. */
  get root(): TreeNode {
    return this.#root
  }

  /** Returns a version of the tree that later changes do not affect. */
  freeze(): TreeNode {
    this.#generation++
    return this.#root
  }

  put(key: Uint8Array, value: Uint8Array): void {
    const root = this.#put(this.#root, key, value)
    this.#root = root
    if (root.keys.length <= maxNodeSize) return
    const right = this.#splitOff(root)
    this.#root = new TreeNode(this.#generation, root.bytes + right.bytes, [emptyBytes, right.keys[0]!], undefined, [
      root,
      right,
    ])
  }

  remove(key: Uint8Array): void {
    // Checked first, so that removing a missing key does not copy nodes.
    if (findValue(this.#root, key) === undefined) return
    this.#root = this.#remove(this.#root, key)
    this.#shrinkRoot()
  }

  /** Removes all keys in `[start, end)`; an empty `end` is unbounded. Drops whole subtrees, so it changes only O(log n) nodes. */
  removeRange(start: Uint8Array, end: Uint8Array): void {
    if (end.length > 0 && compareBytes(start, end) >= 0) return
    this.#root = this.#removeRange(this.#root, start, end)
    this.#shrinkRoot()
  }

  /** Returns `node` if no frozen version can share it, else a copy that may be changed. */
  #makeMutable(node: TreeNode): TreeNode {
    if (node.generation === this.#generation) return node
    return new TreeNode(this.#generation, node.bytes, node.keys.slice(), node.values?.slice(), node.children?.slice())
  }

  /**
   * Returns the node that replaces `original`. The returned node may exceed `maxNodeSize` by one key; the caller then
   * splits it.
   */
  #put(original: TreeNode, key: Uint8Array, value: Uint8Array): TreeNode {
    const node = this.#makeMutable(original)
    if (node.children === undefined) {
      const values = node.values!
      const index = lowerBound(node.keys, key)
      const existing = node.keys[index]
      if (existing !== undefined && compareBytes(existing, key) === 0) {
        node.bytes += value.length - values[index]!.length
        values[index] = value
      } else {
        node.bytes += key.length + value.length
        node.keys.splice(index, 0, key)
        values.splice(index, 0, value)
      }
      return node
    }

    const index = childIndex(node, key)
    const oldChild = node.children[index]!
    const oldBytes = oldChild.bytes
    const child = this.#put(oldChild, key, value)
    node.bytes += child.bytes - oldBytes
    node.children[index] = child

    if (child.keys.length > maxNodeSize) {
      const right = this.#splitOff(child)
      node.keys.splice(index + 1, 0, right.keys[0]!)
      node.children.splice(index + 1, 0, right)
    }
    return node
  }

  /** Moves the upper half of a node to a new one, which is returned. No frozen version may share `node`. */
  #splitOff(node: TreeNode): TreeNode {
    const middle = node.keys.length >>> 1
    const keys = node.keys.splice(middle)
    const values = node.values?.splice(middle)
    const children = node.children?.splice(middle)
    let bytes = 0
    if (children !== undefined) for (const child of children) bytes += child.bytes
    if (values !== undefined)
      for (let index = 0; index < keys.length; index++) bytes += keys[index]!.length + values[index]!.length
    node.bytes -= bytes
    return new TreeNode(this.#generation, bytes, keys, values, children)
  }

  /** Removes `key`, which must be in the tree. Returns the node that replaces `original`. */
  #remove(original: TreeNode, key: Uint8Array): TreeNode {
    const node = this.#makeMutable(original)
    if (node.children === undefined) {
      this.#removeFromLeaf(node, lowerBound(node.keys, key), 1)
      return node
    }
    const index = childIndex(node, key)
    this.#replaceChild(node, index, (child) => this.#remove(child, key))
    this.#rebalance(node, index)
    return node
  }

  #removeRange(original: TreeNode, start: Uint8Array, end: Uint8Array): TreeNode {
    const node = this.#makeMutable(original)
    if (node.children === undefined) {
      const first = lowerBound(node.keys, start)
      const last = end.length === 0 ? node.keys.length : lowerBound(node.keys, end)
      this.#removeFromLeaf(node, first, last - first)
      return node
    }
    const first = childIndex(node, start)
    const last = end.length === 0 ? node.children.length - 1 : childIndex(node, end)
    if (first === last) {
      this.#replaceChild(node, first, (child) => this.#removeRange(child, start, end))
      this.#rebalance(node, first)
      return node
    }
    this.#replaceChild(node, first, (child) => this.#removeRange(child, start, emptyBytes))
    this.#replaceChild(node, last, (child) => this.#removeRange(child, emptyBytes, end))
    for (const dropped of node.children.splice(first + 1, last - first - 1)) node.bytes -= dropped.bytes
    node.keys.splice(first + 1, last - first - 1)
    // Rebalance the right child first, which does not change the index of the left one.
    this.#rebalance(node, first + 1)
    this.#rebalance(node, first)
    return node
  }

  #removeFromLeaf(leaf: TreeNode, start: number, count: number): void {
    for (let index = start; index < start + count; index++) {
      leaf.bytes -= leaf.keys[index]!.length + leaf.values![index]!.length
    }
    leaf.keys.splice(start, count)
    leaf.values!.splice(start, count)
  }

  #replaceChild(branch: TreeNode, index: number, change: (child: TreeNode) => TreeNode): void {
    const oldChild = branch.children![index]!
    const oldBytes = oldChild.bytes
    const newChild = change(oldChild)
    branch.bytes += newChild.bytes - oldBytes
    branch.children![index] = newChild
  }

  /**
   * Rebalances after the child at `index` has lost keys: removes it if it is empty, and merges it with a sibling if it
   * is small.
   */
  #rebalance(branch: TreeNode, index: number): void {
    const children = branch.children!
    const count = children[index]!.keys.length
    if (count >= minNodeSize) return
    if (count === 0) {
      children.splice(index, 1)
      branch.keys.splice(index, 1)
      return
    }
    // If no sibling has enough capacity, the underfull child is left unmerged. The tree then uses more nodes than
    // needed, but is still correct.
    const left =
      index > 0 && children[index - 1]!.keys.length + count <= maxNodeSize
        ? index - 1
        : index + 1 < children.length && children[index + 1]!.keys.length + count <= maxNodeSize
          ? index
          : -1
    if (left >= 0) this.#merge(branch, left)
  }

  /** Moves everything from child `left + 1` to child `left`. */
  #merge(branch: TreeNode, left: number): void {
    const children = branch.children!
    const target = this.#makeMutable(children[left]!)
    const source = children[left + 1]!
    const offset = target.keys.length
    target.keys.push(...source.keys)
    // The first key of a branch is never compared, so it may be stale. In the merged node it is no longer first, so
    // replace it with the parent's separator key.
    if (source.children !== undefined) target.keys[offset] = branch.keys[left + 1]!
    target.values?.push(...source.values!)
    target.children?.push(...source.children!)
    target.bytes += source.bytes
    children[left] = target
    children.splice(left + 1, 1)
    branch.keys.splice(left + 1, 1)
    assert(target.keys.length <= maxNodeSize, 'merged node must not exceed the maximum node size')
  }

  #shrinkRoot(): void {
    let root = this.#root
    while (root.children?.length === 1) root = root.children[0]!
    if (root.children?.length === 0) root = new TreeNode(this.#generation, 0, [], [], undefined)
    this.#root = root
  }
}
