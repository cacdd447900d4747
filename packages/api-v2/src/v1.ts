import type { ApiVersion } from '@stratakv/core'
import { apiVersionNotMatchedError, ttlNotEnabledError } from '@stratakv/core/internal'
import { requestVersionName } from './request-version.ts'
import { v1ColumnFamily } from './v1-column-family.ts'

/**
 * API V1: raw keys and values are stored as sent, in the requested column family. Raw and transactional keys are
 * indistinguishable, so raw and transactional writes can overwrite each other's data; V2 prevents this. The returned
 * object is stateless, so one instance can be shared by the whole node.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { v1 } from '@stratakv/api-v2'
 *
 * const value = new TextEncoder().encode('Ulm')
 * assert.deepEqual(v1().encodeRawValue(value, 0), value) // 0: it never expires
 * assert.throws(() => v1().encodeRawValue(value, 1_700_000_000), {
 *   code: 'KV:Storage:TtlNotEnabled',
 * })
 * ```
 */
export function v1(): ApiVersion {
  return {
    name: 'V1',
    hasKeyspaces: false,
    hasTransactions: true,
    hasTtl: false,
    checkKeys: (requestVersion, _kind, command) => checkVersion(requestVersion, command),
    checkRanges: (requestVersion, _kind, command) => checkVersion(requestVersion, command),
    rawColumnFamily: v1ColumnFamily,
    encodeRawKey: (key) => {
      return key
    },
    decodeRawKey: (stored) => {
      return stored
    },

    encodeRawValue(value, expiresAtUnixSeconds) {
      if (expiresAtUnixSeconds !== 0) throw ttlNotEnabledError()
      return value
    },

    decodeRawValue: (stored) => {
      return { value: stored, expiresAtUnixSeconds: 0 }
    },
  }
}

/** Accepts only V1 requests, with any keys (TiKV `src/storage/mod.rs`, check_api_version). */
function checkVersion(requestVersion: number, command: string): void {
  if (requestVersion !== 0) throw apiVersionNotMatchedError(command, 'V1', requestVersionName(requestVersion))
}
