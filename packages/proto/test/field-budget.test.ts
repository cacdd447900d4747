import { FieldBudget } from '@stratakv/core'
import { RawBatchGetRequest, RawBatchPutRequest } from '@stratakv/proto/kvrpcpb'
import { BatchCommandsRequest } from '@stratakv/proto/tikvpb'
import { expect, it } from 'vitest'

const repeated = (count: number, ...bytes: number[]) => Array.from({ length: count }, () => bytes).flat()
const nested = BatchCommandsRequest.create({
  requests: Array(10).fill({
    cmd: { case: 'rawBatchGet', value: RawBatchGetRequest.create({ keys: Array(8).fill(Uint8Array.of(1)) }) },
  }),
})

it.each([
  ['messages', RawBatchPutRequest, repeated(100, 0x12, 0)],
  ['byte strings', RawBatchGetRequest, repeated(100, 0x12, 0)],
  ['packed numbers', BatchCommandsRequest, [0x12, 99, ...repeated(99, 1)]],
  ['unknown fields', RawBatchGetRequest, repeated(100, 0x78, 0)],
  ['nested lists', BatchCommandsRequest, BatchCommandsRequest.encode(nested)],
] as const)('a field budget counts %s', (_, codec, numbers) => {
  const bytes = Uint8Array.from(numbers)
  expect(codec.decode(bytes, new FieldBudget(100))).toEqual(codec.decode(bytes))
  expect(() => codec.decode(bytes, new FieldBudget(99))).toThrow(expect.objectContaining({ code: 'TOO_MANY_FIELDS' }))
})
