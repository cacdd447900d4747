import { compareBytes, type Kv, type Region, type RegionObserver } from '@stratakv/core'
import { isDeleteRecord, keyOf, openScanner, tsOf, versionsEnd } from '@stratakv/mvcc'

/** A reader steps over fewer keys than this within a millisecond. */
const minDeleteCount = 256

/**
 * Scans the keys of a bulk deletion as soon as it is applied. The record cache then knows the range, so that even the first
 * reader skips it. The scan ends at the first live key, so scattered deletions cost little.
 */
export function deletedRangeFinder(kv: Kv): RegionObserver {
  /** @param keys those of the delete records, valid only until the first `await` */
  async function scan({ id, epoch }: Region, keys: Uint8Array[]): Promise<void> {
    const [first, last] = [keys.sort(compareBytes)[0]!, keys.at(-1)!]
    const range = {
      lowerBound: new Uint8Array(keyOf(first)),
      upperBound: versionsEnd(keyOf(last)),
      readTs: tsOf(first),
    }

    const snapshot = await kv.snapshot({ regionId: id, epoch })
    const scanner = openScanner(snapshot, { ...range, order: 'ascending', isolation: 'si', keysOnly: true })
    try {
      await scanner.scan({ limit: 1 })
    } finally {
      scanner.close()
      snapshot.release()
    }
  }

  return {
    onWrite(region, { changes }) {
      if (changes.length < minDeleteCount) return
      const keys: Uint8Array[] = []
      for (const change of changes)
        if (change.type === 'put' && change.cf === 'write' && isDeleteRecord(change.value)) keys.push(change.key)
      // A follower gets no snapshot. After any error, the first reader finds the range.
      if (keys.length >= minDeleteCount) scan(region, keys).catch(() => {})
    },
  }
}
