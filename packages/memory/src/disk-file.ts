import { MiB, type Random, randomBelow } from '@stratakv/core'
import type { DiskUsage } from './disk-usage.ts'
import { PagedBytes, pageBytes, pageCount } from './paged-bytes.ts'
import { pickOutcomes, type WriteOutcome } from './power-failure.ts'

/** The unit that a disk writes atomically. */
const sectorBytes = 512

/**
 * Maximum unsynced bytes per file. Above this limit, the oldest changes become durable, as with kernel writeback. This
 * bounds the memory of a file that is never synced.
 */
const maxPendingBytes = MiB(32)

type ContentChange =
  | { readonly type: 'write'; readonly offset: number; readonly data: Uint8Array }
  | { readonly type: 'resize'; readonly sizeBytes: number }

/** A file's visible content, its durable content, and the unsynced changes between the two. */
export class DiskFile {
  readonly kind = 'file' as const
  /** The content that readers see. */
  readonly #live: PagedBytes
  /** The content that survives any power failure. */
  readonly #durable: PagedBytes
  /** The unsynced changes, oldest first. Applying them to `#durable` yields `#live`. */
  readonly #pending: ContentChange[] = []
  #pendingBytes = 0
  /** Total number of changes so far, synced or not. */
  #changeCount = 0
  /** Pages below this index are preallocated: they count as used even if they were never written. */
  #reservedPages = 0
  /**
   * Number of pages that count against the disk's capacity: the preallocated pages, plus the written pages beyond them.
   */
  #usedPages = 0
  /** Number of hard links and open handles. */
  #refCount = 0
  readonly #usage: DiskUsage

  constructor(usage: DiskUsage, content = new PagedBytes()) {
    this.#usage = usage
    this.#usedPages = content.countAllocatedPages(0, pageCount(content.sizeBytes))
    this.#durable = content
    this.#live = content.clone()
  }

  get sizeBytes(): number {
    return this.#live.sizeBytes
  }

  /** Number of changes so far. Pass it to {@link makeDurable} to persist only the changes made up to this point. */
  get changeSeq(): number {
    return this.#changeCount
  }

  /** Adds a reference for a new link or handle. */
  retain(): void {
    if (this.#refCount++ === 0) this.#usage.usedPages += this.#usedPages
  }

  /** Drops a reference. Dropping the last one frees the file's space. */
  release(): void {
    if (--this.#refCount === 0) this.#usage.usedPages -= this.#usedPages
  }

  read(target: Uint8Array, offset: number): number {
    return this.#live.read(target, offset)
  }

  /** Number of additional pages that a write of these bytes would use. */
  pagesForWrite(offset: number, lengthBytes: number): number {
    if (lengthBytes === 0) return 0
    const start = Math.max(this.#reservedPages, Math.floor(offset / pageBytes))
    const end = pageCount(offset + lengthBytes)
    return end <= start ? 0 : end - start - this.#live.countAllocatedPages(start, end)
  }

  /** Writes `data`, taking ownership of it. The caller must have checked for free space with {@link pagesForWrite}. */
  write(data: Uint8Array, offset: number): void {
    if (data.length === 0) return
    this.#addUsedPages(this.pagesForWrite(offset, data.length))
    this.#live.write(data, offset)
    this.#pendingBytes += data.length
    this.#record({ type: 'write', offset, data })
    if (this.#pendingBytes > maxPendingBytes) this.#writeBack()
  }

  /** Number of additional pages that {@link preallocate} would use. */
  pagesForPreallocation(endBytes: number): number {
    const end = pageCount(endBytes)
    return end <= this.#reservedPages
      ? 0
      : end - this.#reservedPages - this.#live.countAllocatedPages(this.#reservedPages, end)
  }

  /** Preallocates all pages below `endBytes`, and makes the file at least that long. */
  preallocate(endBytes: number): void {
    this.#addUsedPages(this.pagesForPreallocation(endBytes))
    this.#reservedPages = Math.max(this.#reservedPages, pageCount(endBytes))
    if (endBytes > this.#live.sizeBytes) this.resize(endBytes)
  }

  resize(sizeBytes: number): void {
    if (sizeBytes === this.#live.sizeBytes) return
    this.#live.resize(sizeBytes)
    const pages = pageCount(sizeBytes)
    this.#reservedPages = Math.min(this.#reservedPages, pages)
    this.#addUsedPages(
      this.#reservedPages + this.#live.countAllocatedPages(this.#reservedPages, pages) - this.#usedPages,
    )
    this.#record({ type: 'resize', sizeBytes })
  }

  /**
   * Makes the first `changeSeq` changes durable. In `data` mode (like fdatasync), resizes after the last of those
   * writes stay unsynced.
   */
  makeDurable(changeSeq: number, mode: 'data' | 'all'): void {
    let count = changeSeq - (this.#changeCount - this.#pending.length)
    if (mode === 'data') while (count > 0 && this.#pending[count - 1]!.type === 'resize') count--
    if (count > 0) this.#persistFirst(count)
  }

  /**
   * Returns one possible state of the file after a power failure at this point. `usage` belongs to the new disk.
   * Preallocation is lost: only written pages count as used.
   */
  afterPowerFailure(random: Random, usage: DiskUsage): DiskFile {
    const content = this.#durable.clone()
    const outcomes = pickOutcomes(this.#pending.length, random)
    for (const [index, change] of this.#pending.entries()) applyOutcome(content, change, outcomes[index]!, random)
    return new DiskFile(usage, content)
  }

  /** Counts pages as used, or as freed if `pages` is negative. */
  #addUsedPages(pages: number): void {
    this.#usedPages += pages
    this.#usage.usedPages += pages
  }

  #record(change: ContentChange): void {
    this.#pending.push(change)
    this.#changeCount++
  }

  #writeBack(): void {
    let remainingBytes = this.#pendingBytes
    let count = 0
    while (remainingBytes > maxPendingBytes / 2) {
      const change = this.#pending[count++]!
      if (change.type === 'write') remainingBytes -= change.data.length
    }
    this.#persistFirst(count)
  }

  #persistFirst(count: number): void {
    const persisted = this.#pending.splice(0, count)
    for (const change of persisted) if (change.type === 'write') this.#pendingBytes -= change.data.length
    if (this.#pending.length > 0) {
      for (const change of persisted) applyChange(this.#durable, change)
      return
    }
    // No change is pending any more, so `#durable` must equal `#live`. Share the pages between them instead of storing
    // every byte twice.
    for (const change of persisted) if (change.type === 'resize') this.#durable.resize(change.sizeBytes)
    for (const change of persisted) {
      if (change.type !== 'write') continue
      const end = pageCount(change.offset + change.data.length)
      for (let index = Math.floor(change.offset / pageBytes); index < end; index++) {
        this.#durable.sharePage(this.#live, index)
      }
    }
    this.#durable.resize(this.#live.sizeBytes)
  }
}

function applyChange(content: PagedBytes, change: ContentChange): void {
  if (change.type === 'resize') content.resize(change.sizeBytes)
  else content.write(change.data, change.offset)
}

function applyOutcome(content: PagedBytes, change: ContentChange, outcome: WriteOutcome, random: Random): void {
  if (outcome === 'lost') return
  if (outcome === 'kept' || change.type === 'resize') {
    applyChange(content, change)
    return
  }
  const end = change.offset + change.data.length
  let at = change.offset
  while (at < end) {
    const next = Math.min(end, at - (at % sectorBytes) + sectorBytes)
    if (randomBelow(random, 2) === 0) content.write(change.data.subarray(at - change.offset, next - change.offset), at)
    at = next
  }
  // File systems persist the file size separately from the data, so the new size may survive without the data. The
  // lost bytes then read as zeros.
  if (end > content.sizeBytes && randomBelow(random, 2) === 0) content.resize(end)
}
