// @module-tag slow
import { v1, v1Ttl, v2 } from '@stratakv/api-v2'
import { emptyBytes, type KeyChange, type KvSnapshot, MiB, noTelemetry } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { openRecordCache } from '@stratakv/mvcc'
import { expect, it } from 'vitest'
import { scanRawRange } from '../src/raw-scan.ts'
import { VersionDensity } from '../src/version-density.ts'

const keyAt = (index: number) => new TextEncoder().encode(`r000${`${index}`.padStart(4, '0')}`)
const slice = { isExhausted: () => false, pause: async () => {}, release() {} }

it.each([v1(), v1Ttl(), v2()].flatMap((apiVersion) => [false, true].map((reverse) => ({ apiVersion, reverse }))))(
  'opens its cursor near the head of a queue in API $apiVersion.name, reverse: $reverse',
  async ({ apiVersion, reverse }) => {
    const { rawVersions } = apiVersion
    const deps = { engine: createMemoryEngine(), telemetry: noTelemetry() }
    const cache = openRecordCache(deps, { maxBytes: MiB(1), rawVersions: rawVersions?.range })
    const count = 300
    const storedKeyAt = (position: number) => apiVersion.encodeRawKey(keyAt(reverse ? count - position : position))
    const put = (position: number, timestamp: bigint, value: Uint8Array): KeyChange => {
      const key = storedKeyAt(position)
      return { type: 'put', cf: 'default', key: rawVersions?.versionKey(key, timestamp) ?? key, value }
    }
    const write = (changes: KeyChange[]) => cache.write(changes, { sync: false })
    await write(
      Array.from({ length: count }, (_, position) => put(position, 1n, apiVersion.encodeRawValue(keyAt(0), 0))),
    )
    const readHead = async (nowUnixSeconds: number) => {
      const snapshot = Object.assign(cache.snapshot(), { region: { startKey: emptyBytes, endKey: emptyBytes } })
      const iterate = snapshot.iterate.bind(snapshot)
      let bound: Uint8Array | undefined
      snapshot.iterate = (cf, options) => {
        bound ??= reverse ? options!.upperBound : options!.lowerBound
        return iterate(cf, options)
      }
      const range = reverse ? { start: keyAt(count + 1), end: keyAt(0) } : { start: keyAt(0), end: keyAt(count + 1) }
      const [budget, density] = [{ charge() {} } as never, new VersionDensity()]
      const options = { apiVersion, density, reverse, nowUnixSeconds, slice, budget, limit: 1, keyOnly: false }
      const [head] = await scanRawRange(snapshot as KvSnapshot, range, { ...options, cf: 'default', fillCache: true })
      snapshot.release()
      return { key: apiVersion.encodeRawKey(head!.key), bound: bound! }
    }
    for (let position = 0; position < count - 1; position++) {
      await write([
        apiVersion.hasTtl
          ? put(position, 2n, apiVersion.encodeRawValue(emptyBytes, 5))
          : { type: 'delete', cf: 'default', key: storedKeyAt(position) },
      ])
      const { key, bound } = await readHead(10)
      expect(key).toEqual(storedKeyAt(position + 1))
      if (position > 20) expect(Buffer.compare(bound, storedKeyAt(position - 1))).toBe(reverse ? -1 : 1)
    }
    // The clock has been set back, so the keys have not expired yet.
    if (apiVersion.hasTtl) expect((await readHead(4)).key).toEqual(storedKeyAt(0))
  },
)
