import { type KeyspaceMode, keyspaceKey } from '@stratakv/api-v2'
import type { ClientKeyspace, ClientOptions } from '@stratakv/client'
import type { ApiVersionName } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'

/** The keyspace of all clients where the cluster has API V2. */
export const simulatedKeyspace: ClientKeyspace = { id: 0, name: 'DEFAULT' }

/** How clients of an API version connect. */
export function clientOptionsOf(apiVersion: ApiVersionName): ClientOptions {
  return apiVersion === 'V2' ? { keyspace: simulatedKeyspace } : {}
}

/** The form of a client's key by which its region is found. */
export function regionKey(apiVersion: ApiVersionName, mode: KeyspaceMode, text: string): Uint8Array {
  const key = new TextEncoder().encode(text)
  if (apiVersion === 'V2') return encodeBytes(keyspaceKey(mode, simulatedKeyspace.id, key))
  return mode === 'raw' ? key : encodeBytes(key)
}

/**
 * A split key. In API V1, raw and transactional keys share regions, so the boundary is always a raw key, which does not
 * decode as a transactional key.
 */
export function boundaryKey(apiVersion: ApiVersionName, mode: KeyspaceMode, text: string): Uint8Array {
  return regionKey(apiVersion, apiVersion === 'V2' ? mode : 'raw', text)
}
