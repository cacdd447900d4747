import { compareBytes } from '@stratakv/core'
import { childIndex, lowerBound, type TreeNode } from './copy-on-write-tree.ts'

/**
 * A position in a tree that can move forwards and backwards. The tree must not change while the cursor is used, so `root` should come from
 * `CopyOnWriteTree.freeze`.
 */
export class TreeCursor {
  readonly #root: TreeNode
  /**
   * The internal nodes on the path from the root to the leaf's parent. `#childIndexes` holds the index of the child
   * followed at each of these nodes.
   */
  readonly #branches: TreeNode[] = []
  readonly #childIndexes: number[] = []
  #leaf: TreeNode
  /** Index of the current entry in the leaf. If it is out of range, the cursor is invalid. */
  #index = -1

  constructor(root: TreeNode) {
    this.#root = root
    this.#leaf = root
  }

  get valid(): boolean {
    return this.#index >= 0 && this.#index < this.#leaf.keys.length
  }

  /** May be used only while `valid`. */
  get key(): Uint8Array {
    return this.#leaf.keys[this.#index]!
  }

  /** May be used only while `valid`. */
  get value(): Uint8Array {
    return this.#leaf.values![this.#index]!
  }

  /** Moves to the first key >= `key`. */
  seek(key: Uint8Array): boolean {
    this.#descend(key)
    this.#index = lowerBound(this.#leaf.keys, key)
    return this.#index < this.#leaf.keys.length || this.#toNextLeaf()
  }

  /** Moves to the last key <= `key` if `inclusive`, else to the last key < `key`. */
  seekForPrev(key: Uint8Array, inclusive: boolean): boolean {
    this.#descend(key)
    const index = lowerBound(this.#leaf.keys, key)
    const found = this.#leaf.keys[index]
    const isExactMatch = inclusive && found !== undefined && compareBytes(found, key) === 0
    this.#index = isExactMatch ? index : index - 1
    return this.#index >= 0 || this.#toPreviousLeaf()
  }

  seekToFirst(): boolean {
    this.#clearPath()
    this.#descendFirst(this.#root)
    return this.valid
  }

  seekToLast(): boolean {
    this.#clearPath()
    this.#descendLast(this.#root)
    return this.valid
  }

  /** May be used only while `valid`. */
  next(): boolean {
    this.#index++
    return this.#index < this.#leaf.keys.length || this.#toNextLeaf()
  }

  /** May be used only while `valid`. */
  previous(): boolean {
    this.#index--
    return this.#index >= 0 || this.#toPreviousLeaf()
  }

  #clearPath(): void {
    this.#branches.length = 0
    this.#childIndexes.length = 0
  }

  #descend(key: Uint8Array): void {
    this.#clearPath()
    let node = this.#root
    while (node.children !== undefined) {
      const slot = childIndex(node, key)
      this.#branches.push(node)
      this.#childIndexes.push(slot)
      node = node.children[slot]!
    }
    this.#leaf = node
  }

  #descendFirst(from: TreeNode): void {
    let node = from
    while (node.children !== undefined) {
      this.#branches.push(node)
      this.#childIndexes.push(0)
      node = node.children[0]!
    }
    this.#leaf = node
    this.#index = 0
  }

  #descendLast(from: TreeNode): void {
    let node = from
    while (node.children !== undefined) {
      const slot = node.children.length - 1
      this.#branches.push(node)
      this.#childIndexes.push(slot)
      node = node.children[slot]!
    }
    this.#leaf = node
    this.#index = node.keys.length - 1
  }

  #toNextLeaf(): boolean {
    for (let depth = this.#branches.length - 1; depth >= 0; depth--) {
      const slot = this.#childIndexes[depth]! + 1
      const children = this.#branches[depth]!.children!
      if (slot < children.length) {
        this.#climbTo(depth, slot)
        this.#descendFirst(children[slot]!)
        return true
      }
    }
    this.#index = this.#leaf.keys.length
    return false
  }

  #toPreviousLeaf(): boolean {
    for (let depth = this.#branches.length - 1; depth >= 0; depth--) {
      const slot = this.#childIndexes[depth]! - 1
      if (slot >= 0) {
        const children = this.#branches[depth]!.children!
        this.#climbTo(depth, slot)
        this.#descendLast(children[slot]!)
        return true
      }
    }
    this.#index = -1
    return false
  }

  #climbTo(depth: number, slot: number): void {
    this.#branches.length = depth + 1
    this.#childIndexes.length = depth + 1
    this.#childIndexes[depth] = slot
  }
}
