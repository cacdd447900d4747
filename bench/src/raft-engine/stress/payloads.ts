import { type Random, randomBelow } from '@stratakv/core'

export type StressPayloads = 'unique' | 'repeated'

/**
 * Size of the random pool that entries are sliced from. The pool is much larger than both the LZ4 window and a batch.
 */
const minPoolBytes = 4 * 1024 * 1024

/** Returns a function that generates the entries for one region of a batch. The entries are never modified. */
export function createPayloadGenerator(
  random: Random,
  options: { readonly payloads: StressPayloads; readonly entryBytes: number; readonly entryCount: number },
): () => readonly Uint8Array[] {
  const { payloads, entryBytes, entryCount } = options
  const bytes = entryBytes * entryCount
  const isRepeated = payloads === 'repeated'
  const pool = randomPayload(random, isRepeated ? bytes : Math.max(minPoolBytes, 4 * bytes))
  let offset = 0
  return () => {
    // Take consecutive slices. At the end of the pool, restart at a random offset so that nearby batches share no
    // bytes.
    if (offset + bytes > pool.length) offset = isRepeated ? 0 : randomBelow(random, bytes + 1)
    const slice = pool.subarray(offset, offset + bytes)
    offset += bytes
    return Array.from({ length: entryCount }, (_, entry) =>
      slice.subarray(entry * entryBytes, (entry + 1) * entryBytes),
    )
  }
}

function randomPayload(random: Random, lengthBytes: number): Uint8Array {
  const words = Uint32Array.from({ length: Math.ceil(lengthBytes / 4) }, () => random.uint32())
  return new Uint8Array(words.buffer, 0, lengthBytes)
}
