/** An item's place in an {@link OldestFirstQueue}. Only the queue uses its fields. */
export interface QueueNode<T> {
  readonly item: T
  readonly startTs: bigint
  child: QueueNode<T> | undefined
  next: QueueNode<T> | undefined
  /** The previous sibling, or the parent of a first child. */
  previous: QueueNode<T> | undefined
}

/**
 * Orders waiting transactions by start timestamp. It is a pairing heap (Fredman et al., 1986) in which an item that is
 * younger than the one added before becomes its child. Transactions that arrive in the order of their start thus form a
 * list, and are removed in constant time. In any other order, a removal takes amortized logarithmic time.
 */
export class OldestFirstQueue<T> {
  #root: QueueNode<T> | undefined
  #lastAdded: QueueNode<T> | undefined

  get oldest(): T | undefined {
    return this.#root?.item
  }

  add(item: T, startTs: bigint): QueueNode<T> {
    const node = { item, startTs, child: undefined, next: undefined, previous: undefined }
    if (this.#lastAdded !== undefined && this.#lastAdded.startTs <= startTs) adopt(this.#lastAdded, node)
    else this.#root = meld(node, this.#root)
    this.#lastAdded = node
    return node
  }

  /** `node` must be in this queue. */
  remove(node: QueueNode<T>): void {
    if (node === this.#lastAdded) this.#lastAdded = undefined
    if (node === this.#root) this.#root = undefined
    else detach(node)

    const pairs: QueueNode<T>[] = []
    while (node.child !== undefined) {
      const first = detach(node.child)
      pairs.push(meld(first, node.child && detach(node.child)))
    }
    if (pairs.length > 0) this.#root = meld(pairs.reduceRight(meld), this.#root)
  }
}

/** Joins two heaps, and returns the root. */
function meld<T>(left: QueueNode<T>, right: QueueNode<T> | undefined): QueueNode<T> {
  if (right === undefined) return left
  return left.startTs <= right.startTs ? adopt(left, right) : adopt(right, left)
}

function adopt<T>(parent: QueueNode<T>, child: QueueNode<T>): QueueNode<T> {
  child.previous = parent
  child.next = parent.child
  if (parent.child !== undefined) parent.child.previous = child
  parent.child = child
  return parent
}

function detach<T>(node: QueueNode<T>): QueueNode<T> {
  const previous = node.previous!
  if (previous.child === node) previous.child = node.next
  else previous.next = node.next
  if (node.next !== undefined) node.next.previous = previous
  node.previous = undefined
  node.next = undefined
  return node
}
