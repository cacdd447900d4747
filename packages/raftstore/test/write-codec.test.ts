import { isDeepStrictEqual } from 'node:util'
import { columnFamilies, type Modify } from '@stratakv/core'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { decodeCommand, encodeCommand } from '../src/wire/command-codec.ts'
import { encodeWrite } from '../src/wire/write-codec.ts'

const bytes = fc.oneof(
  fc.uint8Array({ minLength: 1, maxLength: 300 }),
  // The writer has a separate code path for long strings.
  fc.integer({ min: 16_000, max: 40_000 }).map((length) => new Uint8Array(length).fill(length)),
)
const cf = fc.constantFrom(...columnFamilies)
const change: fc.Arbitrary<Modify> = fc.oneof(
  fc.record(
    { type: fc.constant('put' as const), cf, key: bytes, value: fc.oneof(fc.constant(new Uint8Array(0)), bytes) },
    { noNullPrototype: true },
  ),
  fc.record({ type: fc.constant('delete' as const), cf, key: bytes }, { noNullPrototype: true }),
)
const epoch = fc.record({ confVer: fc.nat(), version: fc.nat() }, { noNullPrototype: true })

/** `toEqual` of Vitest takes milliseconds for a long byte string. */
function expectSame(actual: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(actual, expected)) expect(actual).toEqual(expected)
}

it('a write has the same encoding as from encodeCommand, and round-trips', async () => {
  await fc.assert(
    fc.property(epoch, fc.array(change, { maxLength: 20 }), (at, changes) => {
      const command = { epoch: at, body: { type: 'write', changes } } as const
      const encoded = encodeWrite(at, changes)!
      expectSame(encoded.data, encodeCommand(command))
      expectSame(encoded.command, command)
      expectSame(decodeCommand(encoded.data), command)
    }),
  )
})

it('the caller may reuse its buffers once a write is encoded', () => {
  const key = Uint8Array.of(1, 2)
  const value = Uint8Array.of(3, 4)
  const { command } = encodeWrite({ confVer: 1, version: 1 }, [{ type: 'put', cf: 'default', key, value }])!
  key.fill(9)
  value.fill(9)
  expect(command.body).toEqual({
    type: 'write',
    changes: [{ type: 'put', cf: 'default', key: Uint8Array.of(1, 2), value: Uint8Array.of(3, 4) }],
  })
})
