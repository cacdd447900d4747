import { compareBytes, concatBytes, equalBytes } from '@stratakv/core'
import type { ProgressMeter } from './backup-progress.ts'
import type { Mutation, RestoreCluster } from './cluster.ts'
import type { Segment } from './restore-target.ts'
import { compareKeys, MutationCursor, type SortedMutations } from './sorted-mutations.ts'

/** The mutation that makes a key of the target equal to the backup. */
export interface Difference extends Mutation {
  /** `missing`: only the backup has the key. `extra`: only the target has it. `expiry`: it only expires at another time. */
  readonly kind: 'missing' | 'different' | 'extra' | 'expiry'
}

export interface DifferenceOptions {
  readonly segments: readonly Segment[]
  /** Added to the backup's expiry times. */
  readonly expiryShiftSeconds: number
  /**
   * True after the keys have been written. Expiry times are then not compared, which would cost a request per key, and
   * values may be missing that are about to expire.
   */
  readonly isFinalCheck: boolean
  readonly signal?: AbortSignal | undefined
}

/** Maximum assumed clock skew. A pair that is due to expire within this time may already have expired on its store. */
const maxClockSkewSeconds = 60
/** TTLs are read and written in whole seconds, so an expiry time changes a little with each backup and restore. */
const expiryToleranceSeconds = 2

/**
 * Compares the state of a backup with a cluster, in one pass over both. The caller may write the differences meanwhile,
 * because the scan of the cluster is always past the keys that have been reported.
 */
export async function* findDifferences(
  { cluster, meter }: { readonly cluster: RestoreCluster; readonly meter: ProgressMeter },
  state: SortedMutations,
  { segments, expiryShiftSeconds, isFinalCheck, signal }: DifferenceOptions,
): AsyncGenerator<readonly Difference[], void, void> {
  await using backup = new MutationCursor(state)
  for (const segment of segments) {
    await using expected = new MutationCursor(pairsOf(backup, segment, meter))
    await using actual = new MutationCursor(cluster.scan({ range: segment.target, withExpiry: !isFinalCheck }))
    for (;;) {
      signal?.throwIfAborted()
      await expected.fill()
      await actual.fill()
      if ((expected.current ?? actual.current) === undefined) break

      const nowSeconds = await cluster.unixSeconds()
      const differences: Difference[] = []
      while (!expected.needsFill && !actual.needsFill && (expected.current ?? actual.current) !== undefined) {
        const order = compareKeys(expected.current, actual.current)
        const [wanted, found] = [order > 0 ? undefined : expected.current, order < 0 ? undefined : actual.current]
        const shifted = wanted?.expiresAt ? { ...wanted, expiresAt: wanted.expiresAt + expiryShiftSeconds } : wanted
        const difference = differenceOf(shifted, found, nowSeconds, isFinalCheck)
        if (difference !== undefined) differences.push(difference)
        if (order <= 0) expected.advance()
        if (order >= 0) actual.advance()
      }
      yield differences
    }
  }

  meter.finish()
}

function differenceOf(
  wanted: Mutation | undefined,
  found: Mutation | undefined,
  nowSeconds: number,
  isFinalCheck: boolean,
): Difference | undefined {
  const expiresAt = wanted?.expiresAt || Number.POSITIVE_INFINITY
  if (found === undefined) {
    const mayHaveExpired = expiresAt <= nowSeconds + (isFinalCheck ? maxClockSkewSeconds : 0)
    return mayHaveExpired ? undefined : { ...wanted!, kind: 'missing' }
  }
  if (wanted !== undefined && equalBytes(wanted.value!, found.value!)) {
    const foundExpiresAt = found.expiresAt || Number.POSITIVE_INFINITY
    const hasSameExpiry = expiresAt === foundExpiresAt || Math.abs(expiresAt - foundExpiresAt) <= expiryToleranceSeconds
    if (isFinalCheck || hasSameExpiry) return undefined
    if (wanted.expiresAt && found.expiresAt) return { ...wanted, kind: 'expiry' }
  }
  if (wanted === undefined || expiresAt <= nowSeconds) return { key: found.key, value: undefined, kind: 'extra' }
  return { ...wanted, kind: 'different' }
}

/** Takes the pairs of a segment from the cursor, and gives them their keys in the target. */
async function* pairsOf(backup: MutationCursor, segment: Segment, meter: ProgressMeter): SortedMutations {
  const { source, sourcePrefixBytes, targetPrefix } = segment
  const keepsKeys = sourcePrefixBytes + targetPrefix.length === 0
  while (source !== undefined) {
    await backup.fill()
    const pairs: Mutation[] = []
    let bytes = 0
    for (; backup.current !== undefined && compareBytes(backup.current.key, source.end) < 0; backup.advance()) {
      const { current } = backup
      const { key, value } = current
      if (value === undefined || compareBytes(key, source.start) < 0) continue
      bytes += key.length + value.length
      pairs.push(keepsKeys ? current : { ...current, key: concatBytes(targetPrefix, key.subarray(sourcePrefixBytes)) })
    }
    meter.add(pairs.length, bytes)
    yield pairs
    if (!backup.needsFill) return
  }
}
