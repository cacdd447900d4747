const mask = (1n << 64n) - 1n
// Constants from the FarmHash reference implementation.
const k0 = 0xc3a5c85c97cb3127n
const k1 = 0xb492b66fbe98f273n
const k2 = 0x9ae16a3b2f90404fn

type Pair = readonly [bigint, bigint]

const rotate = (value: bigint, count: bigint) => ((value >> count) | (value << (64n - count))) & mask
const shiftMix = (value: bigint) => value ^ (value >> 47n)

function hashLen16(left: bigint, right: bigint, factor: bigint): bigint {
  const first = shiftMix(((left ^ right) * factor) & mask)
  return (shiftMix(((right ^ first) * factor) & mask) * factor) & mask
}

/**
 * FarmHash Fingerprint64 (Google's farmhashna::Hash64) of a key. TiKV's clients use this hash to identify their keys in
 * a deadlock report. It takes a few microseconds, so compute it only for keys that a transaction waits for.
 */
export function fingerprint64(key: Uint8Array): bigint {
  const view = new DataView(key.buffer, key.byteOffset, key.length)
  const { length } = key
  const fetch64 = (offset: number) => view.getBigUint64(offset, true)
  if (length > 64) return hashLong(fetch64, length)

  const factor = k2 + BigInt(length) * 2n
  if (length > 16) {
    const a = fetch64(0) * (length > 32 ? k2 : k1)
    const b = fetch64(8)
    const c = fetch64(length - 8) * factor
    const y = (rotate((a + b) & mask, 43n) + rotate(c & mask, 30n) + fetch64(length - 16) * k2) & mask
    const z = hashLen16(y, (a + rotate((b + k2) & mask, 18n) + c) & mask, factor)
    if (length <= 32) return z

    const e = fetch64(16) * factor
    const f = fetch64(24)
    const g = (y + fetch64(length - 32)) * factor
    const h = (z + fetch64(length - 24)) * factor
    return hashLen16(
      (rotate((e + f) & mask, 43n) + rotate(g & mask, 30n) + h) & mask,
      (e + rotate((f + a) & mask, 18n) + g) & mask,
      factor,
    )
  }

  if (length >= 8) {
    const a = (fetch64(0) + k2) & mask
    const b = fetch64(length - 8)
    return hashLen16((rotate(b, 37n) * factor + a) & mask, ((rotate(a, 25n) + b) * factor) & mask, factor)
  }

  if (length >= 4) {
    const first = BigInt(length) + (BigInt(view.getUint32(0, true)) << 3n)
    return hashLen16(first, BigInt(view.getUint32(length - 4, true)), factor)
  }

  if (length === 0) return k2
  const y = BigInt(key[0]! + (key[length >> 1]! << 8))
  const z = BigInt(length + (key[length - 1]! << 2))
  return (shiftMix(((y * k2) ^ (z * k0)) & mask) * k2) & mask
}

function hashLong(fetch64: (at: number) => bigint, length: number): bigint {
  let [x, y, z] = [81n, (81n * k1 + 113n) & mask, 0n]
  z = (shiftMix((y * k2 + 113n) & mask) * k2) & mask
  x = (x * k2 + fetch64(0)) & mask
  let [v, w]: [Pair, Pair] = [
    [0n, 0n],
    [0n, 0n],
  ]

  /** Mixes in one 64-byte block. The final block, which may overlap the previous one, uses a different multiplier. */
  const mix = (offset: number, factor: bigint, isLast: boolean) => {
    const weight = isLast ? 9n : 1n
    x = (rotate((x + y + v[0] + fetch64(offset + 8)) & mask, 37n) * factor) & mask
    y = (rotate((y + v[1] + fetch64(offset + 48)) & mask, 42n) * factor) & mask
    x ^= (w[1] * weight) & mask
    y = (y + v[0] * weight + fetch64(offset + 40)) & mask
    z = (rotate((z + w[0]) & mask, 33n) * factor) & mask
    v = weakHashLen32WithSeeds(fetch64, offset, v[1] * factor, x + w[0])
    w = weakHashLen32WithSeeds(fetch64, offset + 32, z + w[1], y + fetch64(offset + 16))
    const swapped = z
    z = x
    x = swapped
  }

  const end = (length - 1) & ~63
  for (let offset = 0; offset < end; offset += 64) mix(offset, k1, false)
  const factor = k1 + ((z & 0xffn) << 1n)
  const rest = w[0] + BigInt((length - 1) & 63)
  v = [(v[0] + rest) & mask, v[1]]
  w = [(rest + v[0]) & mask, w[1]]
  mix(length - 64, factor, true)
  return hashLen16(
    (hashLen16(v[0], w[0], factor) + shiftMix(y) * k0 + z) & mask,
    (hashLen16(v[1], w[1], factor) + x) & mask,
    factor,
  )
}

function weakHashLen32WithSeeds(fetch64: (offset: number) => bigint, at: number, first: bigint, second: bigint): Pair {
  const last = fetch64(at + 24)
  const a = (first + fetch64(at)) & mask
  const c = (a + fetch64(at + 8) + fetch64(at + 16)) & mask
  const b = rotate((second + a + last) & mask, 21n) + rotate(c, 44n)
  return [(c + last) & mask, (b + a) & mask]
}
