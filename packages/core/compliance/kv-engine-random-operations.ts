import { compareBytes, emptyBytes, equalBytes } from '../src/byte-order.ts'
import { columnFamilies } from '../src/column-family.ts'
import { toHex } from '../src/hex.ts'
import type { EngineReader, EngineSnapshot, KvEngine } from '../src/kv-engine.ts'
import { type Entry, ReferenceEngine, TestDataGenerator } from './kv-engine-model.ts'

/**
 * Runs the same random operations on `engine`, which must be empty, and on a {@link ReferenceEngine}. Throws at the
 * first result that differs, with the seed and the operation in the message.
 */
export async function runRandomOperations(engine: KvEngine, seed: number, operationCount: number): Promise<void> {
  const runner = new RandomOperationRunner(engine, new TestDataGenerator(seed))
  for (let operation = 0; operation < operationCount; operation++) {
    try {
      await runner.step()
    } catch (cause) {
      throw new Error(`seed ${seed}, operation ${operation}, ${runner.currentOperation}: ${String(cause)}`, { cause })
    }
  }
  await runner.finish()
}

interface ReadView {
  readonly reader: EngineReader
  readonly reference: ReferenceEngine
}

/** Maximum number of open snapshots. At the limit, the next snapshot operation releases one. */
const maxSnapshotCount = 4

class RandomOperationRunner {
  /** Describes the running operation, for error messages. */
  currentOperation = ''
  readonly #engine: KvEngine
  readonly #reference = new ReferenceEngine()
  readonly #rng: TestDataGenerator
  readonly #snapshots: { snapshot: EngineSnapshot; reference: ReferenceEngine }[] = []

  constructor(engine: KvEngine, rng: TestDataGenerator) {
    this.#engine = engine
    this.#rng = rng
  }

  async step(): Promise<void> {
    const roll = this.#rng.below(20)
    if (roll < 6) await this.#write()
    else if (roll < 7) await this.#deleteRange()
    else if (roll < 9) this.#takeOrReleaseSnapshot()
    else if (roll < 13) await this.#get()
    else await this.#iterate()
  }

  async finish(): Promise<void> {
    for (const { snapshot } of this.#snapshots.splice(0)) snapshot.release()
  }

  async #write(): Promise<void> {
    this.currentOperation = 'write'
    // Start several writes concurrently. The engine must apply them in call order even though none is awaited before
    // the next starts.
    const writes: Promise<void>[] = []
    for (let count = 1 + this.#rng.below(3); count > 0; count--) {
      const batch = this.#rng.changes()
      writes.push(this.#engine.write(batch, { sync: this.#rng.below(8) === 0 }))
      this.#reference.write(batch)
    }
    await Promise.all(writes)
  }

  async #deleteRange(): Promise<void> {
    const cf = this.#rng.pick(columnFamilies)
    const start = this.#rng.below(8) === 0 ? emptyBytes : this.#rng.key()
    const end = this.#rng.below(8) === 0 ? emptyBytes : this.#rng.key()
    this.currentOperation = `deleteRange ${cf} [${toHex(start)}, ${toHex(end)})`
    const before = this.#rng.changes()
    const after = this.#rng.changes()
    await Promise.all([
      this.#engine.write(before, { sync: false }),
      this.#engine.deleteRange(cf, start, end, { sync: false }),
      this.#engine.write(after, { sync: false }),
    ])
    this.#reference.write(before)
    this.#reference.deleteRange(cf, start, end)
    this.#reference.write(after)
  }

  #takeOrReleaseSnapshot(): void {
    this.currentOperation = 'snapshot'
    if (this.#snapshots.length === maxSnapshotCount) {
      const [removed] = this.#snapshots.splice(this.#rng.below(maxSnapshotCount), 1)
      removed!.snapshot.release()
    } else {
      this.#snapshots.push({ snapshot: this.#engine.snapshot(), reference: this.#reference.snapshot() })
    }
  }

  #pickReadView(): ReadView {
    const index = this.#rng.below(this.#snapshots.length + 1)
    const chosen = this.#snapshots[index]
    return chosen === undefined
      ? { reader: this.#engine, reference: this.#reference }
      : { reader: chosen.snapshot, reference: chosen.reference }
  }

  async #get(): Promise<void> {
    const { reader, reference } = this.#pickReadView()
    const cf = this.#rng.pick(columnFamilies)
    const keys = Array.from({ length: 1 + this.#rng.below(5) }, () => this.#rng.key())
    this.currentOperation = `get ${cf} ${keys.map(toHex).join(' ')}`
    const values = await reader.getMany(cf, keys)
    check(values.length === keys.length, `getMany returned ${values.length} values for ${keys.length} keys`)
    for (const [index, key] of keys.entries()) {
      const expected = reference.get(cf, key)
      checkValue(await reader.get(cf, key), expected, `get ${toHex(key)}`)
      checkValue(values[index], expected, `getMany ${toHex(key)}`)
    }
  }

  /** Moves an iterator at random, interleaved with writes that it must not see. */
  async #iterate(): Promise<void> {
    const { reader, reference } = this.#pickReadView()
    const cf = this.#rng.pick(columnFamilies)
    const options = this.#rng.bounds()
    const entries = reference.range(cf, options)
    const iterator = reader.iterate(cf, options)
    this.currentOperation = `iterate ${cf} ${describeBounds(options)}`
    try {
      let position = -1
      for (let moves = 1 + this.#rng.below(30); moves > 0; moves--) {
        if (this.#rng.below(10) === 0) {
          const batch = this.#rng.changes()
          await this.#engine.write(batch, { sync: false })
          this.#reference.write(batch)
        }
        const onEntry = position >= 0 && position < entries.length
        const roll = onEntry ? this.#rng.below(20) : 16 + this.#rng.below(4)
        let found: boolean
        if (roll < 9) {
          this.currentOperation += ' next'
          found = await iterator.next()
          position++
        } else if (roll < 16) {
          this.currentOperation += ' prev'
          found = await iterator.prev()
          position--
        } else if (roll === 16) {
          const key = this.#rng.key()
          this.currentOperation += ` seek(${toHex(key)})`
          found = await iterator.seek(key)
          position = lowerBoundIndex(entries, key)
        } else if (roll === 17) {
          const key = this.#rng.key()
          this.currentOperation += ` seekForPrev(${toHex(key)})`
          found = await iterator.seekForPrev(key)
          position = entries.findLastIndex(([entryKey]) => compareBytes(entryKey, key) <= 0)
        } else if (roll === 18) {
          this.currentOperation += ' first'
          found = await iterator.seekToFirst()
          position = 0
        } else {
          this.currentOperation += ' last'
          found = await iterator.seekToLast()
          position = entries.length - 1
        }
        const expected = entries[position]
        check(
          found === (expected !== undefined),
          `the move returned ${found}, but the reference iterator is at index ${position} of ${entries.length} entries`,
        )
        check(iterator.valid === found, `iterator.valid is ${iterator.valid} after the move returned ${found}`)
        if (expected === undefined) continue
        check(
          equalBytes(iterator.key, expected[0]),
          `iterator is at key ${toHex(iterator.key)}, expected ${toHex(expected[0])}`,
        )
        const value = options.keysOnly === true ? emptyBytes : expected[1]
        checkValue(iterator.value, value, `value at ${toHex(expected[0])}`)
      }
    } finally {
      iterator.close()
    }
  }
}

function lowerBoundIndex(entries: readonly Entry[], key: Uint8Array): number {
  const index = entries.findIndex(([entryKey]) => compareBytes(entryKey, key) >= 0)
  return index < 0 ? entries.length : index
}

function describeBounds(options: { lowerBound?: Uint8Array; upperBound?: Uint8Array }): string {
  return `[${toHex(options.lowerBound ?? emptyBytes)}, ${toHex(options.upperBound ?? emptyBytes)})`
}

function checkValue(actual: Uint8Array | undefined, expected: Uint8Array | undefined, label: string): void {
  const same = actual === undefined || expected === undefined ? actual === expected : equalBytes(actual, expected)
  check(same, `${label}: got ${formatValue(actual)}, expected ${formatValue(expected)}`)
}

function formatValue(value: Uint8Array | undefined): string {
  return value === undefined ? 'nothing' : `${value.length} bytes ${toHex(value.subarray(0, 16))}`
}

function check(condition: boolean, message: string): void {
  if (!condition) throw new Error(message)
}
