import { runInNewContext } from 'node:vm'
import { InvalidArgumentError } from '@stratakv/core'
import { structuredCodec } from '@stratakv/kv/structured'
import { expect, it } from 'vitest'

const copy = <T>(value: T) => structuredCodec.decode(structuredCodec.encode(value)) as T
const pool = Uint8Array.from({ length: 256 }, (_, index) => index)
const classes: (new (buffer: ArrayBuffer, offset: number, length: number) => ArrayBufferView)[] = [
  DataView,
  Int8Array,
  Uint8Array,
  Uint8ClampedArray,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float32Array,
  Float64Array,
  BigInt64Array,
  BigUint64Array,
]

it.each(classes.map((View) => [View.name, View] as const))('stores only the bytes that a %s views', (name, View) => {
  const views: ArrayBufferView[] = [
    new View(pool.buffer, 16, 3),
    new View(pool.buffer, 16, 0),
    new (class extends View {})(pool.buffer, 16, 3),
    runInNewContext(`new ${name}(buffer, 16, 3)`, { buffer: pool.buffer }),
  ]
  for (const view of views) {
    const [read, again] = copy([view, view] as const)
    expect(read).toBeInstanceOf(View)
    expect(again).toBe(read)
    expect(new Uint8Array(read.buffer)).toEqual(pool.subarray(16, 16 + view.byteLength))
  }
})

it('reads a view that was stored with all of its buffer', () => {
  const stored = Buffer.from('[["Int8Array",1,1,2],["ArrayBuffer","AAECAw=="]]')
  expect(structuredCodec.decode(stored)).toEqual(Int8Array.of(1, 2))
})

it('constructs nothing but views from stored data', () => {
  expect(() => structuredCodec.decode(Buffer.from('[["View",1],[2,3],"Function",""]'))).toThrow(InvalidArgumentError)
})
