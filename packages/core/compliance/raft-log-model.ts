import { toHex } from '../src/hex.ts'
import type { RaftLogChange, RaftLogEngine } from '../src/raft-log-engine.ts'
import { TestDataGenerator } from './kv-engine-model.ts'

/** A region in a {@link ReferenceRaftLog}. */
export interface ReferenceRegion {
  firstIndex: number
  entries: Uint8Array[]
  /** The region's key-value pairs, indexed by hex-encoded key. */
  values: Map<string, Uint8Array>
}

/** A trivially correct reference implementation of `RaftLogEngine`. */
export class ReferenceRaftLog {
  readonly regions: Map<number, ReferenceRegion>

  constructor(regions: ReadonlyMap<number, ReferenceRegion> = new Map()) {
    this.regions = new Map(regions)
  }

  /**
   * Returns a copy that is unaffected by later writes. A shallow copy of the map is enough, because `write` replaces
   * region objects instead of mutating them.
   */
  copy(): ReferenceRaftLog {
    return new ReferenceRaftLog(this.regions)
  }

  /** Applies the changes and returns true. If any of them is invalid, applies none and returns false. */
  write(changes: readonly RaftLogChange[]): boolean {
    const copies = new Map<number, ReferenceRegion | undefined>()
    const lookup = (id: number): ReferenceRegion | undefined => {
      if (!copies.has(id)) {
        const existing = this.regions.get(id)
        copies.set(id, existing && { ...existing, entries: [...existing.entries], values: new Map(existing.values) })
      }
      return copies.get(id)
    }
    const getOrCreateRegion = (id: number): ReferenceRegion => {
      const target = lookup(id) ?? { firstIndex: 0, entries: [], values: new Map() }
      copies.set(id, target)
      return target
    }
    for (const change of changes) {
      if (change.type === 'clean') copies.set(change.regionId, undefined)
      else if (change.type === 'put') getOrCreateRegion(change.regionId).values.set(toHex(change.key), change.value)
      else if (change.type === 'delete') lookup(change.regionId)?.values.delete(toHex(change.key))
      else if (change.type === 'compact') {
        const log = lookup(change.regionId)
        const dropped = log === undefined ? 0 : Math.min(log.entries.length, change.index - log.firstIndex)
        if (log !== undefined && dropped > 0) {
          log.entries = log.entries.slice(dropped)
          log.firstIndex += dropped
        }
      } else if (change.entries.length > 0) {
        const log = getOrCreateRegion(change.regionId)
        if (log.entries.length === 0) log.firstIndex = change.firstIndex
        const offset = change.firstIndex - log.firstIndex
        if (offset < 0 || offset > log.entries.length) return false
        log.entries = [...log.entries.slice(0, offset), ...change.entries]
      }
    }
    for (const [id, log] of copies) {
      if (log === undefined) this.regions.delete(id)
      else this.regions.set(id, log)
    }
    return true
  }

  /** Formats the contents with one line per region that has entries or values. */
  describe(): string[] {
    return [...this.regions]
      .filter(([, { entries, values }]) => entries.length + values.size > 0)
      .sort(([left], [right]) => left - right)
      .map(([id, { firstIndex, entries, values }]) =>
        describeRegion(
          id,
          firstIndex,
          entries,
          [...values].sort(([left], [right]) => (left < right ? -1 : 1)),
        ),
      )
  }
}

/** Formats the contents of an engine like {@link ReferenceRaftLog.describe}. */
export async function describeRaftLog(engine: RaftLogEngine): Promise<string[]> {
  const lines: string[] = []
  for (const id of engine.regions()) {
    const first = engine.firstIndex(id)
    const last = engine.lastIndex(id)
    const entries = first === undefined ? [] : await engine.entries(id, first, last! + 1)
    const values = await engine.values(id)
    if (entries.length + values.length === 0) continue
    lines.push(
      describeRegion(
        id,
        first ?? 0,
        entries,
        values.map(([key, value]) => [toHex(key), value] as const),
      ),
    )
  }
  return lines
}

function describeRegion(
  id: number,
  firstIndex: number,
  entries: readonly Uint8Array[],
  values: readonly (readonly [hexKey: string, value: Uint8Array])[],
): string {
  const log = entries.length === 0 ? '' : ` from ${firstIndex}: ${entries.map(digest).join(' ')}`
  const state = values.map(([key, value]) => ` ${key}=${digest(value)}`).join('')
  return `${id}${log};${state}`
}

/** Formats up to eight bytes as hex, and longer input as its length and FNV-1a hash. */
function digest(bytes: Uint8Array): string {
  if (bytes.length <= 8) return `[${toHex(bytes)}]`
  let hash = 0x811c9dc5
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0
  return `${bytes.length}:${hash.toString(16)}`
}

/** Generates random changes for a few regions. Most of them are valid. */
export class RaftLogGenerator {
  readonly #rng: TestDataGenerator
  readonly #regionCount: number

  constructor(seed: number, regionCount = 5) {
    this.#rng = new TestDataGenerator(seed)
    this.#regionCount = regionCount
  }

  below(bound: number): number {
    return this.#rng.below(bound)
  }

  regionId(): number {
    // One ID is large, to catch code that assumes small ones.
    const id = 1 + this.below(this.#regionCount)
    return id === 3 ? 2 ** 40 + 3 : id
  }

  key(): Uint8Array {
    return this.#rng.key()
  }

  payload(): Uint8Array {
    const length = this.#rng.pick([0, 1, 7, 30, 200, 200, 1500])
    const payload = new Uint8Array(length)
    const isCompressible = this.below(2) === 0
    for (let at = 0; at < length; at++) payload[at] = isCompressible && at > 16 ? payload[at - 13]! : this.below(256)
    return payload
  }

  /**
   * Generates one write batch for a log whose current contents are `reference`. Occasionally the batch contains an
   * append that is invalid because it leaves a gap in the log.
   */
  changes(reference: ReferenceRaftLog): RaftLogChange[] {
    // Track the first and next index of each region, because validity depends on the earlier changes in this write.
    const logBounds = new Map<number, { first: number; next: number } | undefined>()
    const getLogBounds = (id: number) => {
      if (!logBounds.has(id)) {
        const log = reference.regions.get(id)
        const first = log?.firstIndex ?? 0
        logBounds.set(id, log && log.entries.length > 0 ? { first, next: first + log.entries.length } : undefined)
      }
      return logBounds.get(id)
    }
    return Array.from({ length: 1 + this.below(4) }, (): RaftLogChange => {
      const regionId = this.regionId()
      const bounds = getLogBounds(regionId)
      const roll = this.below(24)
      if (roll < 14) {
        const entries = Array.from({ length: this.below(5) }, () => this.payload())
        let firstIndex = bounds?.next ?? 1 + this.below(50)
        if (bounds !== undefined && this.below(4) === 0)
          firstIndex = bounds.first + this.below(bounds.next - bounds.first + 1)
        if (this.below(40) === 0) firstIndex += 2
        if (entries.length > 0) {
          logBounds.set(regionId, {
            first: Math.min(bounds?.first ?? firstIndex, firstIndex),
            next: firstIndex + entries.length,
          })
        }
        return { type: 'append', regionId, firstIndex, entries }
      }
      if (roll < 18) return { type: 'put', regionId, key: this.key(), value: this.payload() }
      if (roll < 20) return { type: 'delete', regionId, key: this.key() }
      if (roll < 23) {
        const index = bounds === undefined ? this.below(10) : bounds.first + this.below(bounds.next - bounds.first + 3)
        if (bounds !== undefined)
          logBounds.set(
            regionId,
            index < bounds.next ? { first: Math.max(index, bounds.first), next: bounds.next } : undefined,
          )
        return { type: 'compact', regionId, index }
      }
      logBounds.set(regionId, undefined)
      return { type: 'clean', regionId }
    })
  }
}
