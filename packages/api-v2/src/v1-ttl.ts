import type { ApiVersion } from '@stratakv/core'
import { apiVersionNotMatchedError, checkBytes, malformedRawDataError } from '@stratakv/core/internal'
import { expiryBytes, readExpiry, writeExpiry } from './expiry.ts'
import { requestVersionName } from './request-version.ts'
import { v1ColumnFamily } from './v1-column-family.ts'

/**
 * API V1 with TTL: each raw value is followed by its expiry time. Transactions are unsupported, because their records
 * have no such suffix (TiKV `components/api_version/src/api_v1ttl.rs`). Clients must set the API version of their
 * requests to V1, not V1TTL.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { v1Ttl } from '@stratakv/api-v2'
 *
 * const version = v1Ttl()
 * const now = 1_700_000_000 // Unix time in seconds
 * const value = new TextEncoder().encode('Ulm')
 * const stored = version.encodeRawValue(value, now + 60)
 * assert.deepEqual(version.decodeRawValue(stored, now)?.value, value)
 * assert.equal(version.decodeRawValue(stored, now + 60), undefined)
 * ```
 */
export function v1Ttl(): ApiVersion {
  const check = (requestVersion: number, kind: 'raw' | 'txn', command: string) => {
    if (requestVersion === 0 && kind === 'raw') return
    throw apiVersionNotMatchedError(command, 'V1ttl', requestVersionName(requestVersion))
  }
  return {
    name: 'V1ttl',
    hasKeyspaces: false,
    hasTransactions: false,
    hasTtl: true,
    checkKeys: check,
    checkRanges: check,
    rawColumnFamily: v1ColumnFamily,
    encodeRawKey: (key) => {
      return key
    },
    decodeRawKey: (stored) => {
      return stored
    },

    encodeRawValue(value, expiresAtUnixSeconds) {
      checkBytes('value', value)
      const stored = new Uint8Array(value.length + expiryBytes)
      stored.set(value)
      writeExpiry(stored, value.length, expiresAtUnixSeconds)
      return stored
    },

    decodeRawValue(stored, nowUnixSeconds) {
      const valueBytes = stored.length - expiryBytes
      if (valueBytes < 0) throw malformedRawDataError('value', stored, 'too short for an expiry time')
      const expiresAtUnixSeconds = readExpiry(stored, valueBytes)
      if (expiresAtUnixSeconds !== 0 && expiresAtUnixSeconds <= nowUnixSeconds) return undefined
      return { value: stored.subarray(0, valueBytes), expiresAtUnixSeconds }
    },
  }
}
