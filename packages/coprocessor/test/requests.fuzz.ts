import { concatBytes } from '@stratakv/core'
import { ProtoDecodeError } from '@stratakv/proto'
import {
  AnalyzeColumnsReq,
  AnalyzeIndexReq,
  AnalyzeReq,
  ChecksumRequest,
  ColumnInfo,
  Executor,
  Expr,
  FieldType,
} from '@stratakv/proto/tipb'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import { CoprocessorError } from '../src/errors.ts'
import { collationOf } from '../src/expression/collation.ts'
import { signatures } from '../src/functions/signatures.ts'
import { StepTooLargeError } from '../src/step-budget.ts'
import { type Recording, readRecordings, runInline, runOnPairs } from './support/recording.ts'
import { row, select, text } from './support/requests.ts'

function loadCases(): Pick<Recording, 'request' | 'pairs'>[] {
  const columnsInfo = [8, 15].map((tp, at) => ColumnInfo.create({ columnId: at + 1, tp, collation: -45 }))
  const colReq = AnalyzeColumnsReq.create({ columnsInfo, sampleSize: 1, columnGroups: [{ columnOffsets: [0, 1] }] })
  const idxReq = AnalyzeIndexReq.create({ bucketSize: 1, sketchSize: 2 })
  const others = [
    { tp: 104, data: AnalyzeReq.encode(AnalyzeReq.create({ tp: 5, colReq })) },
    { tp: 104, data: AnalyzeReq.encode(AnalyzeReq.create({ idxReq })) },
    { tp: 105, data: ChecksumRequest.encode(ChecksumRequest.create({ startTsFallback: 1n })) },
  ].map((fields) => ({ request: { ...select(), ...fields }, pairs: [row(100, 1, 5, 'a'), row(100, 2, null, 'b')] }))
  const recorded = readRecordings().filter(({ request, pairs }) => request.data.length < 1500 && pairs.length > 0)
  return [...others, ...recorded.map(({ request, pairs }) => ({ request, pairs: pairs.slice(0, 4) }))]
}

const cases = loadCases()
// The weight tables are larger than the fuzzer lets one input allocate.
for (const id of [28, 45, 87, 224]) collationOf(-id)
const expectedErrors = [CoprocessorError, ProtoDecodeError, StepTooLargeError]

/** The first two bytes of an input choose a recorded request with its pairs. */
const caseOf = (input: Uint8Array) => cases[(((input[0] ?? 0) << 8) | (input[1] ?? 0)) % cases.length]!
const withIndex = (index: number, ...parts: Uint8Array[]) => concatBytes(Uint8Array.of(index >> 8, index), ...parts)

export const coprocessorRequestTarget: FuzzTarget = {
  name: 'coprocessor/request',
  expectedErrors,
  seeds: () => cases.map(({ request }, index) => withIndex(index, request.data)),
  decode: (input) => runInline({ ...caseOf(input).request, data: input.subarray(2) }, caseOf(input).pairs),
}

/** Any client can write to a table's keys. The third byte is the length of the key, which the value follows. */
export const coprocessorRowTarget: FuzzTarget = {
  name: 'coprocessor/row',
  expectedErrors,
  seeds: () =>
    cases.map(({ pairs: [pair] }, index) => withIndex(index, Uint8Array.of(pair!.key.length), pair!.key, pair!.value)),
  decode(input) {
    const { request, pairs } = caseOf(input)
    const keyEnd = 3 + (input[2] ?? 0)
    return runInline(request, [...pairs, { key: input.subarray(3, keyEnd), value: input.subarray(keyEnd) }])
  },
}

const signatureNumbers = Object.values(signatures)
/** For each type that a function can take: its column type, the cast from a string, and a value. */
const argumentTypes = [
  [8, signatures.CastStringAsInt, '-2'],
  [5, signatures.CastStringAsReal, '1.5e3'],
  [246, signatures.CastStringAsDecimal, '20210314.25'],
  [253, signatures.CastStringAsString, '$[0]'],
  [12, signatures.CastStringAsTime, '2021-03-14 01:30:00.5'],
  [11, signatures.CastStringAsDuration, '-1 12:30:05.5'],
  [245, signatures.CastStringAsJson, '[{"a": 1.5}, "b", null]'],
] as const
const separator = '|'
const callOf = (sig: number, tp: number, args: readonly Expr[], decimal = -1) => {
  const fieldType = FieldType.create({ tp, flag: 1 << 18, flen: decimal < 0 ? -1 : 20, decimal, collate: -46 })
  return Expr.create({ tp: 10_000, sig, fieldType, children: args.map(Expr.encode) })
}

/** Two bytes choose a function, and one its scale and the dialect. Each argument is a digit for its type, and a text. */
export const coprocessorFunctionTarget: FuzzTarget = {
  name: 'coprocessor/function',
  expectedErrors,
  seeds() {
    const singles = argumentTypes.map(([, , value], type) => `${type}${value}`)
    const [int, real, , string, time, , json] = singles
    const mixed = [
      [string, int],
      [string, int, int],
      [int, int, real],
      [time, string],
      [time, int],
      [json, string],
      [json, string, json],
      [string, string, string],
    ]
    const lists = [...singles.flatMap((each) => [[each], [each, each]]), ...mixed].map((list) =>
      Buffer.from(list.join(separator)),
    )
    const withArguments = (index: number) => lists.map((list) => withIndex(index, Uint8Array.of(index), list))
    // Those whose arguments fit their function.
    return signatureNumbers.flatMap((_, index) => withArguments(index).filter(isAccepted).slice(0, 2))
  },
  decode: callFunction,
}

function callFunction(input: Uint8Array) {
  const [high = 0, low = 0, options = 0] = input
  const args = String(Buffer.from(input.subarray(3)))
    .split(separator)
    .map((argument) => {
      const [tp, cast] =
        argumentTypes[Number.parseInt(argument[0] ?? '', 10) % argumentTypes.length] ?? argumentTypes[3]
      return callOf(cast, tp, [text(argument.slice(1))], tp === 11 || tp === 12 ? 6 : -1)
    })
  const sig = signatureNumbers[((high << 8) | low) % signatureNumbers.length]!
  const projection = Executor.create({ tp: 11, projection: { exprs: [callOf(sig, 253, args, (options % 8) - 1)] } })
  // The limit keeps SPACE from allocating more than the fuzzer allows.
  const request = select({ flags: 2 + 64, maxAllowedPacket: 100_000n, executors: [projection] })
  return runOnPairs(request, [row(100, 1, 1)], {}, { dialect: options & 8 ? '6.5' : '6.1' })
}

function isAccepted(input: Uint8Array): boolean {
  try {
    return callFunction(input) !== undefined
  } catch (error) {
    if (error instanceof CoprocessorError) return false
    throw error
  }
}
