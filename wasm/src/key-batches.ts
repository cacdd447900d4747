import type { PackedEntries, Timestamp } from '@stratakv/core'
import { keyBatchBytes } from './gen/key-batches.ts'
import { trackLinearMemory } from './linear-memories.ts'
import { encodeBytes, encodedLength } from './memcomparable.ts'
import { type WasmGlobal, type WasmMemory, webAssembly } from './web-assembly.ts'

/** The exports of assembly/key-batches.ts. */
interface Exports {
  readonly memory: WasmMemory
  readonly consumedCount: WasmGlobal
  readonly keyBytes: WasmGlobal
  encodeKeys(source: number, lengths: number, count: number, target: number): number
  decodeKeys(source: number, lengths: number, count: number, target: number): number
  scanWrites(
    offsets: number,
    count: number,
    keyPrefixBytes: number,
    readTs: bigint,
    stopsAtNewer: boolean,
    maxPutCount: number,
    rows: number,
    keys: number,
  ): number
}

/** One call takes this many keys and bytes. With its results they fit in 128 KiB, so the memory never grows. */
const maxCount = 1024
const maxInputBytes = 40 * 1024
/** Addresses. The lengths or offsets of the input begin at 0. */
const rowsStart = 12 * 1024
const inputStart = 32 * 1024
const outputStart = inputStart + maxInputBytes

/** With fewer keys, copying to and from the kernel costs more than it saves: see the README. */
export const minKernelKeyCount = 16

let instance: { readonly kernel: Exports; readonly bytes: Uint8Array; readonly words: Int32Array } | undefined

/** All callers share one instance, because calls are synchronous. */
function load(): NonNullable<typeof instance> {
  if (instance !== undefined) return instance
  const { Instance, Module } = webAssembly()
  const kernel = new Instance(new Module(keyBatchBytes())).exports as Exports
  trackLinearMemory(kernel.memory)
  instance = { kernel, bytes: new Uint8Array(kernel.memory.buffer), words: new Int32Array(kernel.memory.buffer) }
  return instance
}

/** Copies as many keys from index `from` on into the kernel's memory as fit, and returns their number. */
function copyIn(keys: readonly Uint8Array[], from: number): number {
  const { bytes, words } = load()
  let count = 0
  for (let at = inputStart; count < maxCount && from + count < keys.length; count++) {
    const key = keys[from + count]!
    if (at + key.length > outputStart) break
    bytes.set(key, at)
    words[count] = key.length
    at += key.length
  }
  return count
}

/** Returns the memcomparable encodings of `keys`. They may be views of one new buffer. */
export function encodeBatch(keys: readonly Uint8Array[]): Uint8Array[] {
  const encoded: Uint8Array[] = []
  while (encoded.length < keys.length) {
    const count = keys.length - encoded.length < minKernelKeyCount ? 0 : copyIn(keys, encoded.length)
    if (count === 0) {
      encoded.push(encodeBytes(keys[encoded.length]!))
      continue
    }
    const { kernel, bytes, words } = load()
    const { buffer } = bytes.slice(outputStart, outputStart + kernel.encodeKeys(inputStart, 0, count, outputStart))
    for (let index = 0, at = 0; index < count; index++) {
      const length = encodedLength(words[index]!)
      encoded.push(new Uint8Array(buffer, at, length))
      at += length
    }
  }
  return encoded
}

/** The inverse of {@link encodeBatch}. Returns `undefined` if a key is malformed, has trailing bytes, or exceeds 40 KiB. */
export function decodeBatch(encoded: readonly Uint8Array[]): Uint8Array[] | undefined {
  const { kernel, bytes, words } = load()
  const keys: Uint8Array[] = []
  while (keys.length < encoded.length) {
    const count = copyIn(encoded, keys.length)
    const totalBytes = count === 0 ? -1 : kernel.decodeKeys(inputStart, 0, count, outputStart)
    if (totalBytes < 0) return undefined
    const { buffer } = bytes.slice(outputStart, outputStart + totalBytes)
    for (let index = 0, at = 0; index < count; at += words[index++]!)
      keys.push(new Uint8Array(buffer, at, words[index]))
  }
  return keys
}

/** Receives the results of {@link scanWrites} in key order. An entry is given by its index in the packed entries. */
export interface WriteScanVisitor {
  /** A key with a value. `shortValue` is a view of the entries, or `undefined` if the value is in the default column family. */
  onPut(entry: number, rawKey: Uint8Array, shortValue: Uint8Array | undefined): void
  /** Consecutive keys that have no value and no record above the timestamp, with one entry of the first and of the last. */
  onDeleted(firstEntry: number, lastEntry: number, keyCount: number): void
  /** Keys that have no value, but a record above the timestamp. */
  onHidden(): void
}

/** The first of the four words of a row. The others depend on it. */
const RowKind = { shortPut: 0, longPut: 1, deletedRun: 2, hidden: 3 } as const

/**
 * Reads MVCC write records at `readTs`, from the first version of a key on, and returns the number of entries consumed.
 * Older versions of the last key may follow them. It stops after `maxPutCount` values, and in front of a key that the
 * caller has to read itself: one with a GC fence or a malformed record, one whose visible version may lie beyond the
 * entries, or, with `stopsAtNewer`, one with a record above `readTs`. The visitor must not call this module.
 */
export function scanWrites(
  entries: PackedEntries,
  {
    readTs,
    stopsAtNewer,
    maxPutCount,
  }: { readonly readTs: Timestamp; readonly stopsAtNewer: boolean; readonly maxPutCount: number },
  visitor: WriteScanVisitor,
): number {
  const { kernel, bytes, words } = load()
  const { buffer, offsets, start, end, keyPrefixBytes } = entries
  const base = offsets[2 * start]!
  let count = 0
  words[0] = inputStart
  for (let at = 2 * start; count < maxCount && at < 2 * end && offsets[at + 2]! - base <= maxInputBytes; at += 2) {
    words[2 * count + 1] = inputStart + offsets[at + 1]! - base
    words[2 * ++count] = inputStart + offsets[at + 2]! - base
  }
  bytes.set(new Uint8Array(buffer, base, offsets[2 * (start + count)]! - base), inputStart)
  const rowCount = kernel.scanWrites(
    0,
    count,
    keyPrefixBytes,
    readTs,
    stopsAtNewer,
    maxPutCount,
    rowsStart,
    outputStart,
  )
  const keys = bytes.slice(outputStart, outputStart + kernel.keyBytes.value).buffer
  for (let row = rowsStart / 4, keyStart = 0; row < rowsStart / 4 + 4 * rowCount; row += 4) {
    const [kind, entry] = [words[row], start + words[row + 1]!]
    if (kind === RowKind.hidden) visitor.onHidden()
    else if (kind === RowKind.deletedRun) visitor.onDeleted(entry, start + words[row + 2]!, words[row + 3]!)
    else {
      const valueStart = offsets[2 * entry + 1]! + words[row + 3]!
      const value =
        kind === RowKind.shortPut ? new Uint8Array(buffer, valueStart, offsets[2 * entry + 2]! - valueStart) : undefined
      visitor.onPut(entry, new Uint8Array(keys, keyStart, words[row + 2]! - keyStart), value)
      keyStart = words[row + 2]!
    }
  }
  return kernel.consumedCount.value
}
