/**
 * Checks custom codecs without loading the rest of Raft Engine.
 *
 * @packageDocumentation
 */
import { type Checksum, type Compressor, equalBytes, InvalidArgumentError, isPromise } from '@stratakv/core'
import { checkArgument, errorMessage, is } from '@stratakv/core/internal'
import { createChecksum, createCompressor } from '@stratakv/wasm'

/** Replacements for the built-in codecs of Raft Engine. */
export interface Codecs {
  /** Computes the checksums of log batches. Default: the built-in WebAssembly kernel. */
  readonly checksum?: Checksum
  /** Compresses log batches in the LZ4 block format. Default: the built-in WebAssembly kernel. */
  readonly compressor?: Compressor
}

const codecsCheck = is.having<Codecs>({
  checksum: is.optional(is.checksum),
  compressor: is.optional(is.implementing('Compressor', 'compressBound', 'compressInto', 'decompress')),
})

/** Implementations choose a code path by input size. The largest length exceeds LZ4's window of 64 KiB. */
const sampleLengths = [0, 1, 9, 31, 256, 4099, 70_001]

/**
 * Compares a custom checksum and compressor with the built-in ones on sample data. `openRaftEngine` does this before it
 * opens a file, because recovery would mistake a wrong checksum for a torn write and truncate the log.
 *
 * @throws InvalidArgumentError if one of them throws or gives a wrong result
 */
export function verifyCodecs(deps: Codecs): void {
  checkArgument('deps', deps, codecsCheck)
  const { checksum, compressor } = deps
  if (checksum !== undefined) {
    const builtIn = createChecksum()
    verify('deps.checksum', (data) => verifyChecksum(checksum, builtIn, data))
  }
  if (compressor !== undefined) {
    const builtIn = createCompressor()
    verify('deps.compressor', (data) => verifyCompressor(compressor, builtIn, data))
  }
}

function verify(argument: string, test: (data: Uint8Array) => void): void {
  for (const length of sampleLengths) {
    // The engine passes views into larger buffers, so the sample does not start at offset 0 either.
    const data = new Uint8Array(length + 3).map((_, at) => Math.imul(at % 1021, 0x9e3779b1) >>> 24).subarray(3)
    try {
      test(data)
    } catch (cause) {
      const detail = errorMessage(cause)
      const reason = `fails a known-answer test with ${length} bytes: ${detail}`
      throw Object.assign(new InvalidArgumentError(argument, reason), { cause })
    }
  }
}

function verifyChecksum(custom: Checksum, builtIn: Checksum, data: Uint8Array): void {
  const compare = (method: keyof Checksum, compute: (checksum: Checksum) => number | bigint) => {
    // The engine itself needs only crc32.
    if (custom[method] === undefined) return
    const [actual, expected] = [synchronous(method, compute(custom)), compute(builtIn)]
    if (actual === expected) return
    throw new Error(`${method} returned the ${typeof actual} ${actual} instead of the ${typeof expected} ${expected}`)
  }
  for (const method of ['crc32', 'crc32c', 'crc64'] as const) compare(method, (each) => each[method](data))
  for (const seed of [1, 0xfedc_ba98]) {
    compare('crc32', (each) => each.crc32(data, seed))
    compare('crc32c', (each) => each.crc32c(data, seed))
    compare('crc64', (each) => each.crc64(data, BigInt(seed) * 0x1_0000_0001n))
  }
}

function verifyCompressor(custom: Compressor, builtIn: Compressor, data: Uint8Array): void {
  const target = new Uint8Array(synchronous('compressBound', custom.compressBound(data.length)) + 3).subarray(3)
  const end = synchronous('compressInto', custom.compressInto(data, target, 0))
  checkArgument('the result of compressInto', end, is.integer(1, target.length))
  if (!equalBytes(builtIn.decompress(target.subarray(0, end), data.length), data))
    throw new Error('the output of compressInto does not decompress to the input')
  const restored = synchronous('decompress', custom.decompress(builtIn.compress(data), data.length))
  checkArgument('the result of decompress', restored, is.bytes)
  if (!equalBytes(restored, data)) throw new Error('decompress did not return the original data')
}

function synchronous<T>(method: string, result: T): T {
  if (!isPromise(result)) return result
  // An unhandled rejection would end the process before the caller sees the error below.
  result.then(undefined, () => {})
  throw new Error(`${method} returned a promise, but must be synchronous`)
}
