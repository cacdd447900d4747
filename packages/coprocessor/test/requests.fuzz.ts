import { concatBytes } from '@stratakv/core'
import { ProtoDecodeError } from '@stratakv/proto'
import { AnalyzeColumnsReq, AnalyzeIndexReq, AnalyzeReq, ChecksumRequest, ColumnInfo } from '@stratakv/proto/tipb'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import { CoprocessorError } from '../src/errors.ts'
import { collationOf } from '../src/expression/collation.ts'
import { type Recording, readRecordings, runOnPairs } from './support/recording.ts'
import { row, select } from './support/requests.ts'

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
const expectedErrors = [CoprocessorError, ProtoDecodeError]

/** The first two bytes of an input choose a recorded request with its pairs. */
const caseOf = (input: Uint8Array) => cases[(((input[0] ?? 0) << 8) | (input[1] ?? 0)) % cases.length]!
const withIndex = (index: number, ...parts: Uint8Array[]) => concatBytes(Uint8Array.of(index >> 8, index), ...parts)

export const coprocessorRequestTarget: FuzzTarget = {
  name: 'coprocessor/request',
  expectedErrors,
  seeds: () => cases.map(({ request }, index) => withIndex(index, request.data)),
  decode: (input) => runOnPairs({ ...caseOf(input).request, data: input.subarray(2) }, caseOf(input).pairs),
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
    return runOnPairs(request, [...pairs, { key: input.subarray(3, keyEnd), value: input.subarray(keyEnd) }])
  },
}
