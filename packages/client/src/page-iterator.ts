type Pages<Item> = AsyncGenerator<readonly Item[], void, undefined>

/**
 * Iterates over the items of pages, as a generator with two nested loops would. A generator takes several turns of the
 * microtask queue for each item, which costs more than the store's work for it.
 */
export class PageIterator<Item, T = Item> implements AsyncGenerator<T, void, undefined> {
  /** A caller that has not begun to iterate may consume these instead. Their items have not been converted. */
  readonly pages: Pages<Item>
  readonly #convert: (item: Item) => T
  #page: readonly Item[] = []
  #index = 0
  /** Settles after the calls that wait for a page. They take turns, as those of a generator do. */
  #queue: Promise<unknown> = Promise.resolve()
  #queuedCount = 0

  /** @param convert is called when an item is requested. An error ends the iteration */
  constructor(pages: Pages<Item>, convert: (item: Item) => T) {
    this.pages = pages
    this.#convert = convert
  }

  next(): Promise<IteratorResult<T, void>> {
    if (this.#queuedCount > 0 || this.#index === this.#page.length) return this.#enqueue(() => this.#fetch())
    try {
      return Promise.resolve(this.#take())
    } catch (error) {
      return this.throw(error)
    }
  }

  return(): Promise<IteratorResult<T, void>> {
    return this.#enqueue(() => this.#end())
  }

  async throw(error: unknown): Promise<never> {
    await this.return()
    throw error
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return()
  }

  #take(): IteratorResult<T, void> {
    return { done: false, value: this.#convert(this.#page[this.#index++]!) }
  }

  async #fetch(): Promise<IteratorResult<T, void>> {
    try {
      while (this.#index === this.#page.length) {
        const result = await this.pages.next()
        if (result.done) return result
        this.#page = result.value
        this.#index = 0
      }
      return this.#take()
    } catch (error) {
      await this.#end()
      throw error
    }
  }

  async #end(): Promise<IteratorResult<T, void>> {
    this.#page = []
    this.#index = 0
    await this.pages.return()
    return { done: true, value: undefined }
  }

  #enqueue<Result>(call: () => Promise<Result>): Promise<Result> {
    const result = (this.#queuedCount++ === 0 ? call() : this.#queue.then(call, call)).finally(
      () => this.#queuedCount--,
    )
    this.#queue = result
    return result
  }
}

/**
 * Returns the pages of a scan that has not begun. Their values must not be modified. Any other iterable gives pages of
 * one item.
 */
export async function* pagesOf<Item>(items: AsyncIterable<Item>): Pages<Item> {
  const { pages } = items as Partial<PageIterator<Item>>
  if (pages !== undefined) yield* pages
  else for await (const item of items) yield [item]
}
