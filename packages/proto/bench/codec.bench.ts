import { cpus } from 'node:os'
import { type BoundCodec, loadCodecImplementations } from './codec-implementations.ts'
import { type BenchInput, benchInputs } from './inputs.ts'

// Arguments: --quick (a smoke test whose results are not meaningful) and --json (one JSON object per line instead of
// the table).
const quick = process.argv.includes('--quick')
const json = process.argv.includes('--json')
const rounds = quick ? 3 : 41
const sliceMs = quick ? 2 : 10
const bench = 'proto-codec'

/** Receives every result, so that no call is optimized away. */
let sink: unknown

function timeNs(call: () => unknown, count: number): number {
  const start = process.hrtime.bigint()
  for (let at = 0; at < count; at++) sink = call()
  return Number(process.hrtime.bigint() - start)
}

/** The number of calls that fill one time slice, after JIT warm-up. */
function calibrate(call: () => unknown): number {
  let count = 16
  while (timeNs(call, count) < sliceMs * 1e6) count *= 2
  timeNs(call, count)
  return Math.max(1, Math.round((count * sliceMs * 1e6) / timeNs(call, count)))
}

/**
 * Median nanoseconds per call. The codecs take turns in short time slices, so that a noisy neighbor affects all of them
 * equally.
 */
function measureMedianNs(calls: readonly (() => unknown)[]): number[] {
  const counts = calls.map(calibrate)
  const samples = calls.map((): number[] => [])
  for (let round = 0; round < rounds; round++) {
    for (let offset = 0; offset < calls.length; offset++) {
      const at = (round + offset) % calls.length
      samples[at]!.push(timeNs(calls[at]!, counts[at]!) / counts[at]!)
    }
  }
  return samples.map((each) => each.sort((a, b) => a - b)[each.length >> 1]!)
}

/**
 * Checks that all codecs encode the same message. The output is normalized with StrataKV's codec first, because
 * ts-proto does not pack repeated bigints.
 */
function checkSameMessage(codecs: readonly BoundCodec[], input: BenchInput): void {
  for (const [at, codec] of codecs.entries()) {
    const reencoded = codecs[0]!.encode(codecs[0]!.decode(codec.encode(codec.decode(input.bytes))))
    if (Buffer.compare(reencoded, input.bytes) !== 0)
      throw new Error(`codec ${at} encodes a different message: ${input.name}`)
  }
}

const implementations = await loadCodecImplementations()
const names = implementations.map((each) => each.name)
const cpu = cpus()
if (json) console.log(JSON.stringify({ bench, cpu: cpu[0]?.model, cores: cpu.length, node: process.version, quick }))
else {
  console.log(
    `${bench}: ${cpu[0]?.model} x${cpu.length}, Node ${process.version}, nanoseconds per call (theirs / ours)`,
  )
  if (names.length === 1)
    console.log('only StrataKV is measured: run `npm run bench:peers -w packages/proto` to install the other codecs')
}
for (const input of benchInputs()) {
  const codecs = implementations.map((each) => each.bind(input.type))
  checkSameMessage(codecs, input)
  const messages = codecs.map((codec) => codec.decode(input.bytes))
  const directions = {
    decode: codecs.map((codec) => () => codec.decode(input.bytes)),
    encode: codecs.map((codec, at) => () => codec.encode(messages[at])),
  }
  for (const [direction, calls] of Object.entries(directions)) {
    const name = `${direction} ${input.name} (${input.bytes.length} B)`
    const ns = measureMedianNs(calls).map((each) => Math.round(each))
    if (json) {
      for (const [at, impl] of names.entries()) {
        console.log(JSON.stringify({ bench, case: name, impl, value: ns[at], unit: 'ns', better: 'lower' }))
      }
      for (const [at, against] of names.entries()) {
        if (at > 0)
          console.log(JSON.stringify({ bench, case: name, ratio: ns[0]! / ns[at]!, against, better: 'lower' }))
      }
    } else {
      const cells = ns.map((each, at) => `${names[at]} ${each}${at === 0 ? '' : ` (${(each / ns[0]!).toFixed(1)})`}`)
      console.log(`${name.padEnd(76)}${cells.join('  ')}`)
    }
  }
}
if (sink === undefined) throw new Error('nothing ran')
