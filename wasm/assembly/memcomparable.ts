/** Loads the `count` (0 to 7) bytes at `pointer` into the low bytes of a word. Reads no byte beyond them. */
function partialWord(pointer: usize, count: u32): u64 {
  let word: u64 = 0
  let shift: u64 = 0
  if (count & 4) {
    word = load<u32>(pointer)
    pointer += 4
    shift = 32
  }
  if (count & 2) {
    word |= (<u64>load<u16>(pointer)) << shift
    pointer += 2
    shift += 16
  }
  if (count & 1) word |= (<u64>load<u8>(pointer)) << shift
  return word
}

/** Encodes the key at `source` to `target`, which it must not overlap. Returns the length of the encoding in bytes. */
export function encodeBytes(source: usize, length: u32, target: usize): u32 {
  const start = target
  let left = length
  for (; left >= 8; left -= 8) {
    store<u64>(target, load<u64>(source))
    store<u8>(target, 0xff, 8)
    source += 8
    target += 9
  }
  store<u64>(target, partialWord(source, left))
  store<u8>(target, 0xf7 + left, 8)
  return <u32>(target + 9 - start)
}

/** Decodes the encoding at `source` to `target`. Reads at most `available` bytes. Returns the key's length, or -1 if it is malformed. */
export function decodeBytes(source: usize, available: u32, target: usize): i32 {
  let group: u32 = 0
  let mark: u32 = 0
  for (; ; group += 9) {
    if (group + 9 > available) return -1
    mark = load<u8>(source + group, 8)
    if (mark !== 0xff) break
  }
  if (mark < 0xf7) return -1
  const used = mark - 0xf7
  // The padding of the last group: all bytes above its `used` low bytes. `used` is below 8, so the shift is in range.
  const excess = load<u64>(source + group) >>> (used << 3)
  if (excess !== 0) return -1

  const last = source + group
  const start = target
  for (; source < last; source += 9) {
    store<u64>(target, load<u64>(source))
    target += 8
  }
  for (let at: u32 = 0; at < used; at++) store<u8>(target + at, load<u8>(source + at))
  return <i32>(target + used - start)
}
