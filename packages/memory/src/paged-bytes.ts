/** Page size, a multiple of the sector size. */
export const pageBytes = 4096

/**
 * A sparse byte array, stored in pages. Pages that were never written take no memory and read as zeros. Pages are
 * shared between instances with copy-on-write. Invariant: in the last page, the bytes after `sizeBytes` are zero.
 */
export class PagedBytes {
  #sizeBytes = 0
  readonly #pages = new Map<number, Uint8Array>()
  /** Indexes of pages that may be shared with another instance. They are copied before they are modified. */
  readonly #shared = new Set<number>()

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /**
   * Copies bytes starting at `offset` into `target`, until `target` is full or the end is reached. Returns the number
   * of bytes copied.
   */
  read(target: Uint8Array, offset: number): number {
    const length = Math.max(0, Math.min(target.length, this.#sizeBytes - offset))
    let bytesRead = 0
    while (bytesRead < length) {
      const position = offset + bytesRead
      const pageOffset = position % pageBytes
      const count = Math.min(length - bytesRead, pageBytes - pageOffset)
      const page = this.#pages.get(Math.floor(position / pageBytes))
      if (page === undefined) target.fill(0, bytesRead, bytesRead + count)
      else target.set(page.subarray(pageOffset, pageOffset + count), bytesRead)
      bytesRead += count
    }
    return length
  }

  /** Writes `data` at `offset`, extending the size if needed. */
  write(data: Uint8Array, offset: number): void {
    let bytesWritten = 0
    while (bytesWritten < data.length) {
      const position = offset + bytesWritten
      const pageOffset = position % pageBytes
      const count = Math.min(data.length - bytesWritten, pageBytes - pageOffset)
      this.#writablePage(Math.floor(position / pageBytes)).set(
        data.subarray(bytesWritten, bytesWritten + count),
        pageOffset,
      )
      bytesWritten += count
    }
    if (data.length > 0) this.#sizeBytes = Math.max(this.#sizeBytes, offset + data.length)
  }

  resize(sizeBytes: number): void {
    if (sizeBytes < this.#sizeBytes) {
      const keptPageCount = pageCount(sizeBytes)
      for (const index of [...this.#pages.keys()]) if (index >= keptPageCount) this.#drop(index)
      const lastIndex = keptPageCount - 1
      if (sizeBytes % pageBytes !== 0 && this.#pages.has(lastIndex)) {
        this.#writablePage(lastIndex).fill(0, sizeBytes % pageBytes)
      }
    }
    this.#sizeBytes = sizeBytes
  }

  /**
   * Replaces page `index` with a shared reference to the same page of `source`. Does not update `sizeBytes`; the caller
   * must.
   */
  sharePage(source: PagedBytes, index: number): void {
    const page = source.#pages.get(index)
    if (page === undefined) {
      this.#drop(index)
      return
    }
    this.#pages.set(index, page)
    this.#shared.add(index)
    source.#shared.add(index)
  }

  clone(): PagedBytes {
    const copy = new PagedBytes()
    for (const index of this.#pages.keys()) copy.sharePage(this, index)
    copy.#sizeBytes = this.#sizeBytes
    return copy
  }

  /** Returns the number of allocated pages with indexes in `[start, end)`. */
  countAllocatedPages(start: number, end: number): number {
    // Iterate over the range or over all pages, whichever is shorter.
    let count = 0
    if (end - start <= this.#pages.size) {
      for (let index = start; index < end; index++) if (this.#pages.has(index)) count++
    } else {
      for (const index of this.#pages.keys()) if (index >= start && index < end) count++
    }
    return count
  }

  #writablePage(index: number): Uint8Array {
    const page = this.#pages.get(index)
    if (page !== undefined && !this.#shared.has(index)) return page
    const privatePage = page === undefined ? new Uint8Array(pageBytes) : page.slice()
    this.#pages.set(index, privatePage)
    this.#shared.delete(index)
    return privatePage
  }

  #drop(index: number): void {
    this.#pages.delete(index)
    this.#shared.delete(index)
  }
}

/** Number of pages needed to hold `sizeBytes`. */
export function pageCount(sizeBytes: number): number {
  return Math.ceil(sizeBytes / pageBytes)
}
