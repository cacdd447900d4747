import {
  ClosedError,
  compareBytes,
  type LogIndex,
  type MemoryUsage,
  type RaftLogChange,
  type RaftLogEngine,
  type RaftLogReadOptions,
  type RaftLogValue,
  type RaftLogValueRange,
  type RaftLogWriteOptions,
  type RegionId,
} from '@stratakv/core'
import {
  assert,
  checkArgument,
  is,
  raftLogChangeCheck,
  raftLogCompactedError,
  raftLogGapError,
  raftLogUnavailableError,
  raftLogWriteOptionsCheck,
  toHex,
} from '@stratakv/core/internal'

/** One region's log entries and key-value pairs. Immutable: a write replaces it. */
interface RegionLog {
  readonly firstIndex: LogIndex
  readonly entries: readonly Uint8Array[]
  /** Key-value pairs, indexed by hex-encoded key. */
  readonly values: ReadonlyMap<string, RaftLogValue>
}

const emptyLog: RegionLog = { firstIndex: 0, entries: [], values: new Map() }

/**
 * Creates an in-memory {@link RaftLogEngine}. It is the reference implementation in tests, and
 * `stratakv server --memory` uses it.
 *
 * Reads return synchronously, and a write has taken effect by the time the call returns its promise. Bytes are copied
 * on write and returned without a copy. Each append copies the region's entry list, so logs should be short.
 */
export function createMemoryRaftLog(): RaftLogEngine {
  return new MemoryRaftLog()
}

const changesCheck = is.arrayOf(raftLogChangeCheck)

class MemoryRaftLog implements RaftLogEngine {
  readonly supports = { durable: false }
  #regions = new Map<RegionId, RegionLog>()
  #closed = false

  async write(changes: readonly RaftLogChange[], options: RaftLogWriteOptions): Promise<number> {
    checkArgument('options', options, raftLogWriteOptionsCheck)
    checkArgument('changes', changes, changesCheck)
    this.#checkOpen()
    const changed = new Map<RegionId, RegionLog | undefined>()
    const lookup = (regionId: RegionId): RegionLog | undefined =>
      changed.has(regionId) ? changed.get(regionId) : this.#regions.get(regionId)
    let writtenBytes = 0
    for (const change of changes) {
      const log = lookup(change.regionId)
      const next = applyChange(log, change)
      writtenBytes += sizeOf(change)
      if (next !== log) changed.set(change.regionId, next)
    }
    for (const [regionId, log] of changed) {
      if (log === undefined) this.#regions.delete(regionId)
      else this.#regions.set(regionId, log)
    }
    return writtenBytes
  }

  async sync(): Promise<void> {
    this.#checkOpen()
  }

  get(regionId: RegionId, key: Uint8Array): Uint8Array | undefined {
    this.#checkOpen()
    return this.#regions.get(regionId)?.values.get(toHex(key))?.[1]
  }

  values(regionId: RegionId, range: RaftLogValueRange = {}): readonly RaftLogValue[] {
    const { start, end, reverse } = range
    this.#checkOpen()
    const found = [...(this.#regions.get(regionId)?.values.values() ?? [])]
      .filter(
        ([key]) =>
          (start === undefined || compareBytes(key, start) >= 0) && (end === undefined || compareBytes(key, end) < 0),
      )
      .sort(([left], [right]) => compareBytes(left, right))
    return reverse === true ? found.reverse() : found
  }

  entry(regionId: RegionId, index: LogIndex): Uint8Array | undefined {
    this.#checkOpen()
    const log = this.#regions.get(regionId)
    return log?.entries[index - log.firstIndex]
  }

  entries(regionId: RegionId, from: LogIndex, to: LogIndex, options: RaftLogReadOptions = {}): readonly Uint8Array[] {
    const { maxBytes = Number.POSITIVE_INFINITY } = options
    this.#checkOpen()
    if (from >= to) return []
    const { firstIndex, entries } = this.#regions.get(regionId) ?? emptyLog
    if (entries.length === 0) throw raftLogUnavailableError(regionId, from, undefined)
    if (from < firstIndex) throw raftLogCompactedError(regionId, from, firstIndex)
    const endIndex = firstIndex + entries.length
    if (to > endIndex) throw raftLogUnavailableError(regionId, endIndex, endIndex - 1)
    const requested = entries.slice(from - firstIndex, to - firstIndex)
    let totalBytes = 0
    const cutoff = requested.findIndex((entry, at) => {
      totalBytes += entry.length
      return at > 0 && totalBytes > maxBytes
    })
    return cutoff < 0 ? requested : requested.slice(0, cutoff)
  }

  firstIndex(regionId: RegionId): LogIndex | undefined {
    this.#checkOpen()
    const log = this.#regions.get(regionId)
    return log === undefined || log.entries.length === 0 ? undefined : log.firstIndex
  }

  lastIndex(regionId: RegionId): LogIndex | undefined {
    this.#checkOpen()
    const log = this.#regions.get(regionId)
    return log === undefined || log.entries.length === 0 ? undefined : log.firstIndex + log.entries.length - 1
  }

  regions(): RegionId[] {
    this.#checkOpen()
    return [...this.#regions.keys()].sort((left, right) => left - right)
  }

  async purge(): Promise<RegionId[]> {
    this.#checkOpen()
    return []
  }

  memoryUsage(): MemoryUsage[] {
    return [{ owner: 'raftstore-memory_log', space: 'js', bytes: this.usedBytes() }]
  }

  usedBytes(): number {
    this.#checkOpen()
    let total = 0
    for (const { entries, values } of this.#regions.values()) {
      for (const entry of entries) total += entry.length
      for (const [key, value] of values.values()) total += key.length + value.length
    }
    return total
  }

  async close(): Promise<void> {
    // Earlier writes have already taken effect. Yield so that their promises resolve before `close` does.
    await undefined
    this.#closed = true
    this.#regions = new Map()
  }

  #checkOpen(): void {
    if (this.#closed) throw new ClosedError('Raft log')
  }
}

/** The region's log after a change. `undefined` means that the region does not exist. */
function applyChange(log: RegionLog | undefined, change: RaftLogChange): RegionLog | undefined {
  switch (change.type) {
    case 'clean':
      return undefined
    case 'append':
      return change.entries.length === 0 ? log : applyAppend(log ?? emptyLog, change)
    case 'compact': {
      const dropCount = log === undefined ? 0 : Math.min(log.entries.length, change.index - log.firstIndex)
      if (log === undefined || dropCount <= 0) return log
      return { ...log, firstIndex: log.firstIndex + dropCount, entries: log.entries.slice(dropCount) }
    }
    case 'put': {
      assert(change.key.length > 0, 'key must not be empty')
      const base = log ?? emptyLog
      return {
        ...base,
        values: new Map(base.values).set(toHex(change.key), [new Uint8Array(change.key), new Uint8Array(change.value)]),
      }
    }
    case 'delete': {
      if (log === undefined) return log
      const values = new Map(log.values)
      return values.delete(toHex(change.key)) ? { ...log, values } : log
    }
  }
}

function applyAppend(log: RegionLog, { regionId, firstIndex, entries }: RaftLogChange & { type: 'append' }): RegionLog {
  const copies = entries.map((entry) => new Uint8Array(entry))
  if (log.entries.length === 0) return { ...log, firstIndex, entries: copies }
  if (firstIndex < log.firstIndex) throw raftLogCompactedError(regionId, firstIndex, log.firstIndex)
  const endIndex = log.firstIndex + log.entries.length
  if (firstIndex > endIndex) throw raftLogGapError(regionId, firstIndex, endIndex)
  return { ...log, entries: [...log.entries.slice(0, firstIndex - log.firstIndex), ...copies] }
}

/** Size of a change in bytes. Every change counts as at least 1 byte, so `write` returns 0 only for an empty batch. */
function sizeOf(change: RaftLogChange): number {
  if (change.type === 'append') return change.entries.reduce((sum, entry) => sum + entry.length, 1)
  if (change.type === 'put') return 1 + change.key.length + change.value.length
  return 1
}
