import { CompressedBlockError, equalBytes, type SeededRandom } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import { createKernels } from '../src/kernels.ts'
import { lz4CompressBound } from '../src/lz4-block.ts'
import { createReferenceCompressor } from '../src/reference/compressor.ts'
import { arenaDecompressor } from './arena-decompressor.ts'

const maxInputBytes = 2048
/** Maximum raw length that an input can request: its first two bytes hold a 13-bit length. */
const rawLengthMask = 8191
/** Bytes around source and target that must stay as they are. A copy in steps could go 31 bytes too far. */
const guardBytes = 64
const guardByte = 0xa5

const kernels = createKernels()
const decompressAt = arenaDecompressor(kernels)
/** The block ends one guard length before the target. */
const target = kernels.arenaStart + maxInputBytes + 2 * guardBytes
kernels.reserveArena(target + rawLengthMask + guardBytes - kernels.arenaStart)
const reference = createReferenceCompressor()

interface Decompressed {
  readonly raw: Uint8Array
  readonly block: Uint8Array
}

/** Decompresses the block with the kernel, in the arena, and checks that the bytes around source and target have not changed. */
function byKernel(block: Uint8Array, rawLength: number): Uint8Array | CompressedBlockError {
  const view = kernels.view()
  const end = target + rawLength
  const source = target - guardBytes - block.length
  view.fill(guardByte, source - guardBytes, target)
  view.fill(guardByte, end, end + guardBytes)
  view.set(block, source)
  let failure: CompressedBlockError | undefined
  try {
    decompressAt(source, block.length, target, rawLength)
  } catch (error) {
    if (!(error instanceof CompressedBlockError)) throw error
    failure = error
  }
  assertGuards(view, source - guardBytes, source)
  assertGuards(view, target - guardBytes, target)
  assertGuards(view, end, end + guardBytes)
  assert(equalBytes(view.subarray(source, source + block.length), block), 'the block is as it was')
  return failure ?? view.subarray(target, end)
}

function assertGuards(view: Uint8Array, from: number, to: number): void {
  for (let at = from; at < to; at++) assert(view[at] === guardByte, `nothing is written at ${at}, target ${target}`)
}

/** Real blocks of JSON-like text, noise and repetitions, prefixed with their uncompressed length. */
function seeds(random: SeededRandom): Uint8Array[] {
  const raws = [0, 1, 12, 13, 40, 300, 900].flatMap((length) => {
    let text = ''
    while (text.length < length) text += `{"id":${random.uint32() % 1000},"name":"user ${random.uint32() % 9}"},`
    const period = 1 + (length % 11)
    return [
      Uint8Array.from({ length }, (_, at) => text.charCodeAt(at)),
      Uint8Array.from({ length }, (_, at) => at % period),
      Uint8Array.from({ length: Math.min(length, 300) }, () => random.uint32() & 0xff),
    ]
  })
  raws.push(new Uint8Array(8_000))
  return raws.map((raw) => {
    const block = new Uint8Array(2 + lz4CompressBound(raw.length))
    block[0] = raw.length
    block[1] = raw.length >>> 8
    return block.slice(0, reference.compressInto(raw, block, 2))
  })
}

export const lz4Target: FuzzTarget<Decompressed> = {
  name: 'wasm/lz4',
  expectedErrors: [CompressedBlockError],
  maxInputBytes,
  seeds,
  decode(input) {
    const block = input.subarray(2)
    const rawLength = (input[0] ?? 0) | (((input[1] ?? 0) << 8) & rawLengthMask)
    const found = byKernel(block, rawLength)
    try {
      const raw = reference.decompress(block, rawLength)
      assert(
        !(found instanceof CompressedBlockError) && equalBytes(found, raw),
        'kernel and reference find the same bytes',
      )
      return { raw, block }
    } catch (error) {
      if (!(error instanceof CompressedBlockError)) throw error
      assert(
        found instanceof CompressedBlockError && found.reason === error.reason && found.offset === error.offset,
        `kernel and reference find the same fault: ${error.message}`,
      )
      throw error
    }
  },
  check({ raw, block }) {
    // Bytes that were accepted can be compressed again, to a block that both implementations read.
    const again = reference.compress(raw)
    assert(equalBytes(reference.decompress(again, raw.length), raw), 'what was accepted survives another round')
    const found = byKernel(block, raw.length)
    assert(!(found instanceof CompressedBlockError) && equalBytes(found, raw), 'the kernel keeps nothing between calls')
  },
}
