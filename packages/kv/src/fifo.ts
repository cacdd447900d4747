/** A queue. `Array.prototype.shift` takes linear time on a large array. */
export class Fifo<T> {
  #newest: T[] = []
  /** In reverse order. */
  #oldest: T[] = []

  /** The item that `shift` would return. `undefined` if the queue is empty. */
  get first(): T | undefined {
    return this.#oldest.at(-1) ?? this.#newest[0]
  }

  push(item: T): void {
    this.#newest.push(item)
  }

  shift(): T | undefined {
    if (this.#oldest.length === 0) {
      this.#oldest = this.#newest.reverse()
      this.#newest = []
    }
    return this.#oldest.pop()
  }
}
