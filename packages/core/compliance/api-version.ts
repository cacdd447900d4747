import type { ApiVersion, ApiVersionName, CommandKind } from '../src/api-version.ts'
import { compareBytes } from '../src/byte-order.ts'
import type { ColumnFamily } from '../src/column-family.ts'
import type { TestApi } from './test-api.ts'

/** What the implementation should accept. The suite checks that it accepts exactly this and rejects everything else. */
export interface ApiVersionSupports {
  readonly name: ApiVersionName
  readonly hasTtl: boolean
  /** True if each write of a raw key creates a new version. */
  readonly hasVersions: boolean
  /** The values of kvrpcpb.APIVersion that are accepted for each kind of command. The suite tries 0 to 5. */
  readonly accepts: { readonly [kind in CommandKind]: readonly number[] }
  /** Column family names that a raw request may specify, mapped to the column families they resolve to. */
  readonly rawColumnFamilies: Readonly<Record<string, ColumnFamily>>
}

/** Tells `apiVersionCompliance` how to create the implementation under test. */
export interface ApiVersionComplianceOptions {
  create(): ApiVersion
  readonly supports: ApiVersionSupports
  /**
   * Builds a valid key for this command kind and request version: `suffix`, preceded by a prefix if the version
   * requires one.
   */
  key(kind: CommandKind, suffix: Uint8Array, requestVersion: number): Uint8Array
}

const suffixes = [
  Uint8Array.of(),
  Uint8Array.of(0),
  Uint8Array.of(0, 0),
  Uint8Array.of(0x61),
  Uint8Array.of(0x61, 0),
  Uint8Array.of(0x61, 0x62, 0x63, 0x64, 0x65, 0x66, 0x67),
  Uint8Array.of(0x61, 0x62, 0x63, 0x64, 0x65, 0x66, 0x67, 0x68),
  Uint8Array.of(0x61, 0x62, 0x63, 0x64, 0x65, 0x66, 0x67, 0x68, 0),
  Uint8Array.of(0x61, 0x62, 0x63, 0x64, 0x65, 0x66, 0x67, 0x68, 0x69),
  Uint8Array.of(0xff, 0xff),
  Uint8Array.of(0xff, 0xff, 0xff),
]
const values = [Uint8Array.of(), Uint8Array.of(0), Uint8Array.of(2), new Uint8Array(300).fill(0xff)]
const nowUnixSeconds = 1_700_000_000

/**
 * Compliance suite for {@link ApiVersion}: version and column family validation, key ordering, encoding round trips and
 * exact TTL expiry.
 */
export function apiVersionCompliance(t: TestApi, options: ApiVersionComplianceOptions): void {
  const { describe, it, expect } = t
  const { supports } = options
  const kinds: readonly CommandKind[] = ['raw', 'txn']

  const rawKey = (suffix: Uint8Array) => options.key('raw', suffix, supports.accepts.raw[0]!)

  /** The code of the error that `action` throws, or `none`. */
  function errorCodeOf(action: () => unknown): unknown {
    try {
      action()
      return 'none'
    } catch (error) {
      return (error as { code?: unknown }).code
    }
  }

  describe('API version compliance', () => {
    it('reports its name and capabilities', () => {
      const version = options.create()
      expect(version.name).toBe(supports.name)
      expect(version.hasKeyspaces).toBe(kinds.some((kind) => supports.accepts[kind].includes(2)))
      expect(version.hasTransactions).toBe(supports.accepts.txn.length > 0)
      expect(version.hasTtl).toBe(supports.hasTtl)
      expect(version.rawVersions !== undefined).toBe(supports.hasVersions)
    })

    it('accepts the declared request versions and rejects all others, for keys and ranges', () => {
      const version = options.create()
      for (const kind of kinds) {
        for (let requestVersion = 0; requestVersion <= 5; requestVersion++) {
          const key = (suffix: Uint8Array) => options.key(kind, suffix, requestVersion)
          const keys = suffixes.map(key)
          const ranges = [{ start: key(Uint8Array.of(1)), end: key(Uint8Array.of(2)) }]
          const expected = supports.accepts[kind].includes(requestVersion) ? 'none' : 'KV:Storage:ApiVersionNotMatched'
          const label = `${kind} ${requestVersion}`
          expect([label, errorCodeOf(() => version.checkKeys(requestVersion, kind, 'probe', keys))]).toEqual([
            label,
            expected,
          ])
          expect([label, errorCodeOf(() => version.checkRanges(requestVersion, kind, 'probe', ranges))]).toEqual([
            label,
            expected,
          ])
        }
      }
    })

    it('reports the command and storage version when it rejects a request version', () => {
      const version = options.create()
      for (let requestVersion = 0; requestVersion <= 5; requestVersion++) {
        if (supports.accepts.raw.includes(requestVersion)) continue
        let error: unknown
        try {
          version.checkKeys(requestVersion, 'raw', 'raw_put', [rawKey(Uint8Array.of(1))])
        } catch (thrown) {
          error = thrown
        }
        const start = `Api version in request does not match with TiKV storage, cmd: raw_put, storage: ${supports.name},`
        expect((error as Error).message.slice(0, start.length)).toBe(start)
      }
    })

    it('accepts an empty key list', () => {
      const version = options.create()
      for (const requestVersion of supports.accepts.raw) version.checkKeys(requestVersion, 'raw', 'raw_batch_get', [])
      expect(supports.accepts.raw.length > 0 || supports.accepts.txn.length > 0).toBe(true)
    })

    it('accepts only the declared column families', () => {
      const version = options.create()
      for (const [name, family] of Object.entries(supports.rawColumnFamilies)) {
        expect([name, version.rawColumnFamily(name)]).toEqual([name, family])
      }
      for (const name of ['', 'default', 'lock', 'write', 'raft', 'Default', 'other', 'constructor']) {
        if (Object.hasOwn(supports.rawColumnFamilies, name)) continue
        const code = errorCodeOf(() => version.rawColumnFamily(name))
        expect([name, code === 'KV:Storage:InvalidCF' || code === 'KV:Storage:CFDeprecated']).toEqual([name, true])
      }
    })

    it('round-trips keys', () => {
      const version = options.create()
      for (const suffix of suffixes) {
        const key = rawKey(suffix)
        expect(version.decodeRawKey(version.encodeRawKey(key))).toEqual(key)
      }
    })

    it('preserves key order', () => {
      const version = options.create()
      for (const left of suffixes) {
        for (const right of suffixes) {
          const expectedOrder = compareBytes(rawKey(left), rawKey(right))
          const encodedOrder = compareBytes(version.encodeRawKey(rawKey(left)), version.encodeRawKey(rawKey(right)))
          expect(Math.sign(encodedOrder)).toBe(Math.sign(expectedOrder))
        }
      }
    })

    it('round-trips values without an expiry time', () => {
      const version = options.create()
      for (const value of values) {
        const decoded = version.decodeRawValue(version.encodeRawValue(value, 0), nowUnixSeconds)
        expect(decoded).toEqual({ value, expiresAtUnixSeconds: 0 })
      }
    })

    it(supports.hasTtl ? 'expires a value at the exact second' : 'rejects an expiry time', () => {
      const version = options.create()
      for (const value of values) {
        const expiresAtUnixSeconds = nowUnixSeconds
        if (!supports.hasTtl) {
          expect(errorCodeOf(() => version.encodeRawValue(value, expiresAtUnixSeconds))).toBe(
            'KV:Storage:TtlNotEnabled',
          )
          continue
        }
        const stored = version.encodeRawValue(value, expiresAtUnixSeconds)
        expect(version.decodeRawValue(stored, nowUnixSeconds - 1)).toEqual({ value, expiresAtUnixSeconds })
        expect(version.decodeRawValue(stored, nowUnixSeconds)).toBe(undefined)
        expect(version.decodeRawValue(stored, nowUnixSeconds + 1)).toBe(undefined)
      }
    })

    if (supports.hasVersions) {
      it('sorts the versions of a key newest first, before those of the next key', () => {
        const version = options.create()
        const timestamps = [2n ** 64n - 2n, 1n << 40n, 256n, 255n, 2n, 1n]
        const keys = [...suffixes].sort(compareBytes).map((suffix) => version.encodeRawKey(rawKey(suffix)))
        const versions = keys.flatMap((key) => timestamps.map((timestamp) => ({ key, timestamp })))
        const stored = versions.map(({ key, timestamp }) => version.rawVersions!.versionKey(key, timestamp))
        expect([...stored].sort(compareBytes)).toEqual(stored)
        expect(stored.map((bytes) => version.rawVersions!.splitVersionKey(bytes))).toEqual(versions)
      })

      it('decodes a tombstone as a missing value', () => {
        const version = options.create()
        expect(version.decodeRawValue(version.rawVersions!.tombstone, nowUnixSeconds)).toBe(undefined)
      })
    }

    it('does not modify its arguments', () => {
      const version = options.create()
      for (const value of values) {
        const key = rawKey(value)
        const keyBefore = new Uint8Array(key)
        const valueBefore = new Uint8Array(value)
        version.decodeRawKey(version.encodeRawKey(key))
        version.decodeRawValue(version.encodeRawValue(value, 0), nowUnixSeconds)
        expect(key).toEqual(keyBefore)
        expect(value).toEqual(valueBefore)
      }
    })
  })
}
