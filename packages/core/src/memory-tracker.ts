import { checkArgument, is } from './arguments.ts'
import type { Logger } from './logger.ts'

/** A client, or another cause, for which an owner holds memory. */
export interface MemoryHolder {
  /** For a client, its address. */
  readonly name: string
  /** A part of the owner's `bytes`. */
  readonly bytes: number
  /** What an operator needs to recognize the holder, such as the keys that it has subscribed to. */
  readonly description?: string
  /** True if the holder has stopped consuming what the owner has queued for it. */
  readonly isStalled?: boolean
}

/** The memory that one owner uses now. No other owner may report the same bytes. */
export interface MemoryUsage {
  /**
   * In the style of TiKV's memory trace: `component` or `component-use`, of lowercase letters, digits and underscores,
   * such as `raftstore-entry_cache`. It becomes a metric label, so it must come from a small, fixed set.
   */
  readonly owner: string
  /**
   * `js` is the JavaScript heap and the ArrayBuffers of the main thread. `native` is everything else: the memory of
   * addons, WebAssembly instances and worker threads.
   */
  readonly space: 'js' | 'native'
  /** Bytes in use, not a capacity. It excludes `untouchedBytes`. */
  readonly bytes: number
  /** Bytes that are allocated but have never been written, and are therefore not resident. Default: 0. */
  readonly untouchedBytes?: number
  readonly holders?: readonly MemoryHolder[]
}

/** A component that can report its memory. */
export interface MemoryReporter {
  /**
   * Called every few seconds on the event loop, so it must not take more than about a millisecond. A wrapper includes
   * the result of the component that it wraps.
   */
  memoryUsage?(): readonly MemoryUsage[]
}

const holderCheck = is.object<MemoryHolder>({
  name: is.nonEmptyString,
  bytes: is.number(0, Number.MAX_SAFE_INTEGER),
  description: is.optional(is.string),
  isStalled: is.optional(is.boolean),
})
const usagesCheck = is.arrayOf(
  is.object<MemoryUsage>({
    owner: is.satisfying(
      'a name such as "cache" or "cache-hot_keys"',
      (value) => typeof value === 'string' && /^[a-z][a-z0-9_]{0,31}(-[a-z0-9_]{1,32})?$/.test(value),
    ),
    space: is.oneOf('js', 'native'),
    bytes: is.number(0, Number.MAX_SAFE_INTEGER),
    untouchedBytes: is.optional(is.number(0, Number.MAX_SAFE_INTEGER)),
    holders: is.optional(is.arrayOf(holderCheck)),
  }),
)

/** Collects the memory usage of a node's components by polling them, so that requests pay nothing for it. */
export class MemoryTracker {
  readonly #logger: Logger
  readonly #sources = new Set<{ readonly measure: () => readonly MemoryUsage[]; hasFailed: boolean }>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /**
   * Adds a function that is called at each measurement, with the constraints of {@link MemoryReporter.memoryUsage}.
   * @returns a function that removes it
   */
  track(measure: () => readonly MemoryUsage[]): () => void {
    checkArgument('measure', measure, is.function)
    const source = { measure, hasFailed: false }
    this.#sources.add(source)
    return () => void this.#sources.delete(source)
  }

  /**
   * Polls all tracked functions. An owner can occur more than once. A function that throws or returns an invalid
   * result is left out, and the first of its consecutive failures is logged.
   */
  measure(): MemoryUsage[] {
    return [...this.#sources].flatMap((source) => {
      try {
        const usages = source.measure()
        checkArgument('memory usage', usages, usagesCheck)
        source.hasFailed = false
        return usages
      } catch (error) {
        if (!source.hasFailed) this.#logger.warn('a component failed to report its memory', { error: String(error) })
        source.hasFailed = true
        return []
      }
    })
  }
}
