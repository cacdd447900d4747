import { keyspaceKey } from '@stratakv/api-v2'
import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import type { ChannelSecurityOptions } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'

/** The API version that a client uses: V1TTL, or V2 with a keyspace. */
export type ApiMode =
  | { readonly version: 'v1ttl' }
  /** If `keyspace` is omitted, the `DEFAULT` keyspace is used. */
  | { readonly version: 'v2'; readonly keyspace?: string }

/** Returns the TOML configuration of a server that supports the API mode. */
export function serverConfig({ version }: ApiMode): string {
  return `[storage]\napi-version = ${version === 'v2' ? 2 : 1}\nenable-ttl = true\n`
}

/** Creates a keyspace with PD's HTTP API. @returns the keyspace ID */
export async function createKeyspace(pdAddress: string, name: string): Promise<number> {
  const { id } = (await post(pdAddress, 'v2/keyspaces', { name })) as { id: number }
  return id
}

/** Encodes a user key in the form used in region boundaries. */
export function regionKey({ version }: ApiMode, mode: 'raw' | 'txn', keyspaceId: number, key: string): Uint8Array {
  const bytes = new TextEncoder().encode(key)
  if (version === 'v2') return encodeBytes(keyspaceKey(mode, keyspaceId, bytes))
  return mode === 'raw' ? bytes : encodeBytes(bytes)
}

/** Splits regions at `keys`, and resolves when each key is the start key of a region. */
export async function splitRegions(
  pdAddress: string,
  keys: readonly Uint8Array[],
  security?: ChannelSecurityOptions,
): Promise<void> {
  const hex = keys.map((key) => Buffer.from(key).toString('hex'))
  const response = await post(pdAddress, 'v1/regions/split', { split_keys: hex }, security)
  const { 'processed-percentage': percentage } = response as { 'processed-percentage': number }
  if (percentage !== 100) throw new Error(`only ${percentage}% of ${keys.length} splits completed`)
}

async function post(address: string, path: string, body: object, security?: ChannelSecurityOptions): Promise<unknown> {
  const request = { method: 'POST', address, path: `/pd/api/${path}`, body, security, timeoutMs: 120_000 }
  const { status, text } = await sendHttpRequest(request)
  if (status !== 200) throw new Error(`${path}: ${status} ${text}`)
  return JSON.parse(text)
}
