import { crc32 as zlibCrc32 } from 'node:zlib'
import { crc32 as nodeRsCrc32, crc32c as nodeRsCrc32c } from '@node-rs/crc32'
import { seededRandom } from '@stratakv/testkit'
import { createChecksum, createKernels, createReferenceChecksum, encodeBytes } from '@stratakv/wasm'
import { encodeBatch } from '@stratakv/wasm/internal'
import type { Bench, BenchContext } from './bench.ts'
import { type Compare, contender, inputCount, randomInputs } from './kernel-contender.ts'
import { measureInRounds } from './rounds.ts'
import { compareLz4, lz4Notes } from './wasm-lz4.ts'

const notes = [
  'stratakv: the WASM kernels, except for a single key in a JavaScript array.',
  'reference: plain TypeScript on JavaScript arrays.',
  'Native libraries read JavaScript arrays in every case.',
]

export const wasmBench: Bench = {
  name: 'wasm',
  summary:
    'checksums, key encoding and LZ4: StrataKV against zlib, @node-rs/crc32, lz4-napi and the TypeScript reference implementation',
  async run(context) {
    const random = seededRandom(context.seed)
    const roundOptions = { rounds: context.quick ? 11 : 1001, trialMs: 0.5, random: random.fork('turns') }
    context.report.begin({
      inputs: `${inputCount} alternating, hot in cache: random bytes, and for LZ4 also JSON-like text`,
      rounds: roundOptions.rounds,
      trialMs: roundOptions.trialMs,
      statistic: 'median of rounds',
    })
    const compare: Compare = (name, inputBytes, contenders) =>
      reportCase(context, name, inputBytes, measureInRounds(contenders, roundOptions))

    const kernels = createKernels()
    const reference = createReferenceChecksum()
    const checksum = createChecksum()

    for (const [label, length] of [
      ['64B', 64],
      ['256B', 256],
      ['16KiB', 16384],
      ['64KiB', 65536],
    ] as const) {
      const inputs = randomInputs(length, random)
      compare(`crc32/${label}`, length, [
        contender('stratakv', inputs, (data) => checksum.crc32(data)),
        contender('reference', inputs, (data) => reference.crc32(data)),
        contender('zlib.crc32', inputs, (data) => zlibCrc32(data)),
        contender('@node-rs/crc32', inputs, (data) => nodeRsCrc32(data)),
      ])
      kernels.reserveArena(length * inputCount)
      const pointers = inputs.map((input, index) => {
        kernels.view().set(input, kernels.arenaStart + index * length)
        return kernels.arenaStart + index * length
      })
      const inPlace = (pointer: number): number => kernels.crc32At(pointer, length)
      compare(`crc32/${label}-in-wasm-memory`, length, [
        contender('stratakv', pointers, inPlace),
        contender('zlib.crc32', inputs, (data) => zlibCrc32(data)),
        contender('@node-rs/crc32', inputs, (data) => nodeRsCrc32(data)),
      ])
    }

    for (const [label, length] of [
      ['64B', 64],
      ['512B', 512],
      ['64KiB', 65536],
    ] as const) {
      const inputs = randomInputs(length, random)
      compare(`crc32c/${label}`, length, [
        contender('stratakv', inputs, (data) => checksum.crc32c(data)),
        contender('reference', inputs, (data) => reference.crc32c(data)),
        contender('@node-rs/crc32', inputs, (data) => nodeRsCrc32c(data)),
      ])
    }

    const records = randomInputs(64, random)
    compare('crc64/64B', 64, [
      contender('stratakv', records, (data) => Number(checksum.crc64(data) & 0xffn)),
      contender('reference', records, (data) => Number(reference.crc64(data) & 0xffn)),
    ])

    for (const length of [16, 32, 64]) {
      for (const count of [16, 64, 256]) {
        const batches = randomInputs(length * count, random).map((bytes) =>
          Array.from({ length: count }, (_, index) => bytes.subarray(index * length, (index + 1) * length)),
        )
        compare(`memcomparable-encode/${count}x${length}B`, length * count, [
          contender('stratakv', batches, (batch) => encodeBatch(batch).length),
          contender('reference', batches, (batch) => batch.map(encodeBytes).length),
        ])
      }
    }

    compareLz4(compare, random)

    for (const note of [...notes, ...lz4Notes]) context.report.note(note)
  },
}

/** Reports all implementations, and the ratio of the first (StrataKV) to each of the others. */
function reportCase(context: BenchContext, name: string, inputBytes: number, mediansNs: Map<string, number>): void {
  const entries = [...mediansNs]
  for (const [impl, ns] of entries) {
    context.report.measure({
      case: name,
      impl,
      value: 1e9 / ns,
      unit: 'ops/s',
      better: 'higher',
      extraColumns: { 'ns/op': ns.toFixed(1), 'MiB/s': ((inputBytes * 1e9) / ns / 2 ** 20).toFixed(0) },
    })
  }
  const [, strataKvNs] = entries[0]!
  for (const [impl, ns] of entries.slice(1)) {
    context.report.ratio({ case: name, ratio: ns / strataKvNs, against: impl, better: 'higher' })
  }
}
