import { type DiskSpace, NoSpaceError } from '@stratakv/core'
import { pageBytes } from './paged-bytes.ts'

/** Tracks the used pages of a disk. */
export class DiskUsage {
  readonly #capacityPages: number
  usedPages = 0

  constructor(capacityBytes: number) {
    this.#capacityPages = Math.floor(capacityBytes / pageBytes)
  }

  /** @throws NoSpaceError for `path` if fewer than `pages` pages are free */
  assertFreeSpace(pages: number, path: string): void {
    if (pages > 0 && this.usedPages + pages > this.#capacityPages) throw new NoSpaceError(path)
  }

  get space(): DiskSpace {
    // After a power failure usage may exceed the capacity, because removed files can reappear.
    const freePages = Math.max(0, this.#capacityPages - this.usedPages)
    return { capacityBytes: this.#capacityPages * pageBytes, availableBytes: freePages * pageBytes }
  }
}
