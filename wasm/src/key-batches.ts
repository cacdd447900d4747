import { AddressSpaceError } from './errors.ts'
import { keyBatchBytes } from './gen/key-batches.ts'
import { allocateLinearMemory, trackLinearMemory } from './linear-memories.ts'
import { encodeBytes, encodedLength } from './memcomparable.ts'
import { type WasmMemory, webAssembly } from './web-assembly.ts'

/** The exports of assembly/key-batches.ts. */
interface Exports {
  readonly memory: WasmMemory
  encodeKeys(source: number, lengths: number, count: number, target: number): number
  decodeKeys(source: number, lengths: number, count: number, target: number): number
}

/** One call takes this many keys and bytes. With its results they fit in 128 KiB, so the memory never grows. */
const maxCount = 1024
const maxInputBytes = 40 * 1024
/** Addresses. The lengths of the input begin at 0. */
const inputStart = 32 * 1024
const outputStart = inputStart + maxInputBytes

/** With fewer keys, copying to and from the kernel costs more than it saves: see the README. */
const minKernelKeyCount = 16

let instance: { readonly kernel: Exports; readonly bytes: Uint8Array; readonly words: Int32Array } | undefined
/** A failed allocation is not repeated, because V8 runs several full garbage collections before it gives up. */
let hasLoadFailed = false

/** All callers share one instance, because calls are synchronous. */
function load(): NonNullable<typeof instance> {
  if (instance !== undefined) return instance
  const { Instance, Module } = webAssembly()
  const kernel = allocateLinearMemory(() => new Instance(new Module(keyBatchBytes()))).exports as Exports
  trackLinearMemory(kernel.memory)
  instance = { kernel, bytes: new Uint8Array(kernel.memory.buffer), words: new Int32Array(kernel.memory.buffer) }
  return instance
}

/** The kernel is loaded by the first request that needs it, which must not fail for lack of address space. */
function isKernelAvailable(): boolean {
  try {
    if (!hasLoadFailed) load()
  } catch (error) {
    if (!(error instanceof AddressSpaceError)) throw error
    hasLoadFailed = true
  }
  return !hasLoadFailed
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
    const usesKernel = keys.length - encoded.length >= minKernelKeyCount && isKernelAvailable()
    const count = usesKernel ? copyIn(keys, encoded.length) : 0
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

/**
 * Decodes `count` keys that lie back to back in `source`, and writes them back to back to `target`, which must be as long.
 *
 * @param lengths those of the encoded keys. They are replaced with those of the decoded keys.
 * @returns false, with nothing changed, if a key is malformed or has trailing bytes, the input exceeds 1024 keys or 40 KiB,
 * or there is no address space for the kernel
 */
export function decodePackedKeys(source: Uint8Array, lengths: Int32Array, count: number, target: Uint8Array): boolean {
  if (count > maxCount || source.length > maxInputBytes || !isKernelAvailable()) return false
  const { kernel, bytes, words } = load()
  bytes.set(source, inputStart)
  for (let index = 0; index < count; index++) words[index] = lengths[index]!
  const totalBytes = kernel.decodeKeys(inputStart, 0, count, outputStart)
  if (totalBytes < 0) return false
  target.set(bytes.subarray(outputStart, outputStart + totalBytes))
  for (let index = 0; index < count; index++) lengths[index] = words[index]!
  return true
}
