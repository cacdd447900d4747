import { compareBytes } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { decodeKey } from './key.ts'
import type { PackedVersions } from './packed-versions.ts'
import type { Version } from './scanner.ts'
import { decodeWrite } from './write-record.ts'

/** Reads the first `count` records again without the scan kernel, and asserts that their visible puts are `results`. */
export function assertBatchMatches(
  records: PackedVersions,
  count: number,
  readTsSuffix: Uint8Array,
  results: readonly Version[],
): void {
  let putCount = 0
  for (let first = 0; first < count; first = records.endOfKey(first)) {
    const write = findVisibleWrite(records, first, readTsSuffix)
    if (write?.kind !== 'put') continue
    const { rawKey, found } = results[putCount++] ?? {}
    assert(isEqual(rawKey, decodeKey(records.key(first))), 'a packed scan must return the visible keys in order')
    assert(found !== undefined && !(found instanceof Error), 'a packed scan must leave conflicts to the plain scan')
    const isSameValue =
      found.shortValue === undefined ? found.startTs === write.startTs : isEqual(write.shortValue, found.shortValue)
    assert(isSameValue, 'a packed scan must return the visible version of a key')
  }
  assert(putCount === results.length, 'a packed scan must return only visible keys')
}

function findVisibleWrite(records: PackedVersions, first: number, readTsSuffix: Uint8Array) {
  const end = records.endOfKey(first)
  for (let index = first; index < end; index++) {
    if (!records.isAtOrBelow(index, readTsSuffix)) continue
    const write = decodeWrite(records.value(index))
    if (write.kind === 'put' || write.kind === 'delete') return write
  }
  assert(end < records.count, 'a packed scan must stop at a key whose visible version may lie in the next batch')
  return undefined
}

function isEqual(left: Uint8Array | undefined, right: Uint8Array): boolean {
  return left !== undefined && compareBytes(left, right) === 0
}
