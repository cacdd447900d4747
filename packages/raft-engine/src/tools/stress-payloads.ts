import { below, is, type Random } from '@stratakv/core'

export type StressPayloads = 'unique' | 'repeated'

/** Size of the random bytes from which entries are cut. It is much more than LZ4 looks back, and than a batch holds. */
const minPoolBytes = 4 * 1024 * 1024

/** Returns a function that makes the entries for one region of a batch. The entries are never changed. */
export function stressPayloads(
  random: Random,
  options: { readonly payloads: StressPayloads; readonly entryBytes: number; readonly entryCount: number },
): () => readonly Uint8Array[] {
  const { payloads, entryBytes, entryCount } = options
  const bytes = entryBytes * entryCount
  const isRepeated = payloads === 'repeated'
  const pool = noise(random, isRepeated ? bytes : Math.max(minPoolBytes, 4 * bytes))
  let at = 0
  return () => {
    // Take one piece after another. After the end, start again at a random offset, so that batches close to each other share no bytes.
    if (at + bytes > pool.length) at = isRepeated ? 0 : below(random, bytes + 1)
    const stretch = pool.subarray(at, at + bytes)
    at += bytes
    return Array.from({ length: entryCount }, (_, entry) =>
      stretch.subarray(entry * entryBytes, (entry + 1) * entryBytes),
    )
  }
}

function noise(random: Random, lengthBytes: number): Uint8Array {
  const words = Uint32Array.from({ length: Math.ceil(lengthBytes / 4) }, () => random.uint32())
  return new Uint8Array(words.buffer, 0, lengthBytes)
}

export const stressPayloadsCheck = is.keyOf<StressPayloads>({ unique: true, repeated: true })
