import { apiVersionNamed, type KeyspaceMode, keyspaceKey } from '@stratakv/api-v2'
import type { ClientKeyspace, ClientOptions } from '@stratakv/client'
import type { ApiVersionName } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'

/** The keyspace that all clients use if the cluster runs API V2. */
export const simulatedKeyspace: ClientKeyspace = { id: 0, name: 'DEFAULT' }

/** Returns the client options for an API version. */
export function clientOptionsOf(apiVersion: ApiVersionName): ClientOptions {
  return apiVersionNamed(apiVersion).hasKeyspaces ? { keyspace: simulatedKeyspace } : {}
}

/** Encodes a user key in the form used for region lookups. */
export function regionKey(apiVersion: ApiVersionName, mode: KeyspaceMode, text: string): Uint8Array {
  const key = new TextEncoder().encode(text)
  if (apiVersionNamed(apiVersion).hasKeyspaces) return encodeBytes(keyspaceKey(mode, simulatedKeyspace.id, key))
  return mode === 'raw' ? key : encodeBytes(key)
}

/**
 * Encodes a user key as a split key. In API V1, raw and transactional keys share regions, so the split key is always a
 * raw key, regardless of `mode`. Such a key is not memcomparable-encoded.
 */
export function boundaryKey(apiVersion: ApiVersionName, mode: KeyspaceMode, text: string): Uint8Array {
  return regionKey(apiVersion, apiVersionNamed(apiVersion).hasKeyspaces ? mode : 'raw', text)
}
