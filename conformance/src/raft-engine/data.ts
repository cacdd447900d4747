/** Literal or generated test data. `raft-engine-rs/src/data.rs` generates the same bytes. */
export type Data =
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  | { readonly kind: 'incompressible' | 'json'; readonly seed: number; readonly length: number }

export function dataBytes(data: Data): Uint8Array {
  if (data.kind === 'bytes') return data.bytes
  return data.kind === 'json' ? generateJson(data.seed, data.length) : generateIncompressible(data.seed, data.length)
}

/** Formats data in script syntax. */
export function formatData(data: Data): string {
  return data.kind === 'bytes' ? `x:${toHex(data.bytes)}` : `${data.kind}:${data.seed}:${data.length}`
}

export function toHex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex')
}

/** Encodes an `eraftpb.Entry` with the fields term (2), index (3) and data (4). Fields with zero values are omitted. */
export function encodeEntry(term: number, index: number, data: Uint8Array): Uint8Array {
  const bytes = Buffer.allocUnsafe(fieldBytes(term) + fieldBytes(index) + fieldBytes(data.length) + data.length)
  writeEntry(bytes, 0, term, index, data)
  return bytes
}

/** Maximum encoded size of an entry, excluding its data bytes. */
export const maxEntryHeaderBytes = 3 * (1 + 8)

/** Like {@link encodeEntry}, but writes into `bytes` at `start`. Returns the end offset. */
export function writeEntry(bytes: Uint8Array, start: number, term: number, index: number, data: Uint8Array): number {
  let offset = writeField(bytes, start, 0x10, term)
  offset = writeField(bytes, offset, 0x18, index)
  offset = writeField(bytes, offset, 0x22, data.length)
  bytes.set(data, offset)
  return offset + data.length
}

/** Size of a tag and a varint. */
function fieldBytes(value: number): number {
  if (value === 0) return 0
  let count = 2
  for (let remaining = value; remaining >= 0x80; remaining = Math.floor(remaining / 0x80)) count++
  return count
}

function writeField(bytes: Uint8Array, start: number, tag: number, value: number): number {
  if (value === 0) return start
  let offset = start
  bytes[offset++] = tag
  let remaining = value
  for (; remaining >= 0x80; remaining = Math.floor(remaining / 0x80)) bytes[offset++] = (remaining % 0x80) | 0x80
  bytes[offset++] = remaining
  return offset
}

/** The 32-bit SplitMix generator: a counter that advances by the golden ratio, mixed by multiplications and shifts. */
export function splitmix32(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x9e3779b9) | 0
    let mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad)
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97)
    return (mixed ^ (mixed >>> 15)) >>> 0
  }
}

/** Generates `length` random bytes, writing each random number as four little-endian bytes. */
function generateIncompressible(seed: number, length: number): Uint8Array {
  const next = splitmix32(seed)
  const bytes = Buffer.alloc(length + 3)
  for (let offset = 0; offset < length; offset += 4) if (offset + 4 <= bytes.length) bytes.writeUInt32LE(next(), offset)
  return new Uint8Array(bytes.subarray(0, length))
}

const states = ['pending', 'active', 'suspended', 'closed']

/**
 * Generates JSON records, truncated to `length`. Each record uses three random numbers: the ID, the state (from the low
 * two bits), and a balance below 100,000.
 */
function generateJson(seed: number, length: number): Uint8Array {
  const next = splitmix32(seed)
  let text = ''
  while (text.length < length) {
    const [id, stateBits, balance] = [next(), next(), next()]
    text += `{"id":${id},"state":"${states[stateBits & 3]}","balance":${balance % 100_000}},`
  }
  return new TextEncoder().encode(text.slice(0, length))
}
