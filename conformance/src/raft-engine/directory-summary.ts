import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Properties of the files in a log directory, used to verify that a test case produced the state that it is meant to
 * test.
 */
export interface DirectorySummary {
  /** The format versions of the non-empty files. */
  readonly formatVersions: ReadonlySet<number>
  /** Number of compressed batches, in both queues. */
  readonly compressedCount: number
  readonly uncompressedCount: number
  /** Number of batches in the rewrite queue. */
  readonly rewrittenCount: number
  /** Whether a batch in the rewrite queue has an atomic group marker. */
  readonly hasAtomicGroups: boolean
  /** The first file of the append queue was purged. */
  readonly isPurged: boolean
  /** Whether the sequence numbers of the append queue files have a gap. */
  readonly hasGap: boolean
  /** Some file has zeros after its last batch, because it was preallocated. */
  readonly hasZeroTail: boolean
  /** Some file has stale bytes after its last batch. */
  readonly hasStaleTail: boolean
}

const magicBytes = 53
/** The encoding of an atomic group marker, a put of the three-byte key `__\x01`: type, operation, length, key. */
const atomicGroupPut = Buffer.from('0301035f5f01', 'hex')

export async function summarizeDirectory(dir: string): Promise<DirectorySummary> {
  const formatVersions = new Set<number>()
  const counts = { compressedCount: 0, uncompressedCount: 0, rewrittenCount: 0 }
  let [hasAtomicGroups, hasZeroTail, hasStaleTail] = [false, false, false]
  const sequences: number[] = []
  for (const name of await readdir(dir)) {
    const [, sequence, queue] = /^(\d{16})\.(raftlog|rewrite)$/.exec(name) ?? []
    if (sequence === undefined) continue
    const bytes = await readFile(join(dir, name))
    if (queue === 'raftlog') sequences.push(Number(sequence))
    if (bytes.length < magicBytes + 8) continue
    const version = bytes[magicBytes + 7]!
    formatVersions.add(version)
    let offset = magicBytes + (version === 2 ? 16 : 8)
    for (let batch = parseBatchHeader(bytes, offset); batch !== undefined; batch = parseBatchHeader(bytes, offset)) {
      counts[batch.compressed ? 'compressedCount' : 'uncompressedCount']++
      if (queue === 'rewrite') {
        counts.rewrittenCount++
        const footer = bytes.subarray(offset + batch.footerOffset, offset + batch.length)
        hasAtomicGroups ||= footer.includes(atomicGroupPut)
      }
      offset += batch.length
    }
    const tail = bytes.subarray(offset)
    if (tail.every((byte) => byte === 0)) hasZeroTail ||= tail.length > 0
    else hasStaleTail = true
  }
  sequences.sort((left, right) => left - right)
  const isPurged = sequences[0] !== 1
  const hasGap = sequences.some((sequence, index) => index > 0 && sequence !== sequences[index - 1]! + 1)
  return { formatVersions, ...counts, hasAtomicGroups, isPurged, hasGap, hasZeroTail, hasStaleTail }
}

/**
 * Parses the two 64-bit words of a batch header, without reading the body. Returns `undefined` if the header is
 * invalid.
 */
function parseBatchHeader(
  bytes: Buffer,
  offset: number,
): { readonly length: number; readonly footerOffset: number; readonly compressed: boolean } | undefined {
  if (offset + 16 > bytes.length) return undefined
  const word = bytes.readBigUInt64BE(offset)
  const [length, type] = [Number(word >> 8n), Number(word & 0xffn)]
  const footerOffset = Number(bytes.readBigUInt64BE(offset + 8))
  const isValid = type <= 1 && footerOffset >= 16 && footerOffset < length && offset + length <= bytes.length
  return isValid ? { length, footerOffset, compressed: type === 1 } : undefined
}
