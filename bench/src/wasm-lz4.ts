import type { Random } from '@stratakv/core'
import { createCompressor, createKernels, createReferenceCompressor, lz4CompressBound } from '@stratakv/wasm'
import { compressSync, uncompressSync } from 'lz4-napi'
import { type Compare, contender, inputCount, randomInputs } from './kernel-contender.ts'

export const lz4Notes = [
  'LZ4: from a JavaScript array to a new array; every block is prefixed with its four-byte uncompressed length. StrataKV',
  '  compresses into a reusable buffer and copies the result into a new one; lz4-napi (lz4_flex) returns a Buffer. Every implementation',
  '  decompresses the output of lz4-napi. stratakv-in-place: source and target in WASM memory, nothing allocated.',
]

const lengthBytes = 4

/**
 * Compares LZ4 implementations on JSON-like text, which compresses to a half or a third of its size, and on
 * incompressible random bytes.
 */
export function compareLz4(compare: Compare, random: Random): void {
  const compressor = createCompressor()
  const reference = createReferenceCompressor()

  for (const [label, length] of [
    ['512B', 512],
    ['64KiB', 65536],
  ] as const) {
    for (const [suffix, inputs] of [
      ['', jsonInputs(length, random)],
      ['-incompressible', randomInputs(length, random)],
    ] as const) {
      const kernels = createKernels()
      const bound = lz4CompressBound(length)
      // The arena holds the inputs, followed by the output buffer.
      kernels.reserveArena((inputCount + 1) * bound)
      const sources = inputs.map((input, index) => {
        kernels.view().set(input, kernels.arenaStart + index * length)
        return kernels.arenaStart + index * length
      })
      const target = kernels.arenaStart + inputCount * length
      const output = Buffer.alloc(lengthBytes + bound)
      const buffers = inputs.map((input) => Buffer.from(input))
      compare(`lz4-compress/${label}${suffix}`, length, [
        contender('stratakv', buffers, (raw) => {
          output.writeUInt32LE(raw.length)
          return Buffer.from(output.subarray(0, compressor.compressInto(raw, output, lengthBytes))).length
        }),
        contender('stratakv-in-place', sources, (source) => kernels.lz4CompressAt(source, length, target)),
        contender('reference', buffers, (raw) => reference.compress(raw).length),
        contender('lz4-napi', buffers, (raw) => compressSync(raw).length),
      ])

      const lengthPrefixedBlocks = buffers.map((raw) => compressSync(raw))
      compare(`lz4-decompress/${label}${suffix}`, length, [
        contender(
          'stratakv',
          lengthPrefixedBlocks,
          (block) => compressor.decompress(block.subarray(lengthBytes), block.readUInt32LE()).length,
        ),
        contender(
          'reference',
          lengthPrefixedBlocks,
          (block) => reference.decompress(block.subarray(lengthBytes), block.readUInt32LE()).length,
        ),
        contender('lz4-napi', lengthPrefixedBlocks, (block) => uncompressSync(block).length),
      ])
    }
  }
}

/** Generates realistic JSON records, with a few distinct names, random numbers and repeating tags. */
function jsonInputs(length: number, random: Random): Uint8Array[] {
  const names = ['alice', 'bob', 'carol', 'dave', 'erin', 'frank']
  return Array.from({ length: inputCount }, () => {
    let text = '['
    while (text.length < length) {
      const number = random.uint32()
      text += `{"id":${random.uint32()},"user":"${names[number % names.length]}","active":${(number & 64) === 0},`
      text += `"balance":${(random.uint32() / 10_000).toFixed(2)},"tags":["t${number % 97}","t${number % 89}"]},`
    }
    return Uint8Array.from({ length }, (_, index) => text.charCodeAt(index))
  })
}
