import { keyspaceKey } from '@stratakv/api-v2'
import { encodeBytes } from '@stratakv/wasm'

/** Which keys an application uses: those of a server of V1TTL, or a keyspace in API V2. */
export type ApiSpace =
  | { readonly version: 'v1ttl' }
  /** Without a name the keyspace is `DEFAULT`. */
  | { readonly version: 'v2'; readonly keyspace?: string }

/** Lines of TOML for a server that has this space. */
export function serverConfig({ version }: ApiSpace): string {
  return `[storage]\napi-version = ${version === 'v2' ? 2 : 1}\nenable-ttl = true\n`
}

/** Creates a keyspace with PD's HTTP API. @returns its id */
export async function createKeyspace(pdAddress: string, name: string): Promise<number> {
  const { id } = (await post(pdAddress, 'v2/keyspaces', { name })) as { id: number }
  return id
}

/** The user's key as it appears in region boundaries. */
export function regionKey({ version }: ApiSpace, mode: 'raw' | 'txn', keyspaceId: number, key: string): Uint8Array {
  const bytes = new TextEncoder().encode(key)
  if (version === 'v2') return encodeBytes(keyspaceKey(mode, keyspaceId, bytes))
  return mode === 'raw' ? bytes : encodeBytes(bytes)
}

/** Splits regions, and resolves when each of the keys begins one. */
export async function splitRegions(pdAddress: string, keys: readonly Uint8Array[]): Promise<void> {
  const hex = keys.map((key) => Buffer.from(key).toString('hex'))
  const response = await post(pdAddress, 'v1/regions/split', { split_keys: hex })
  const { 'processed-percentage': percentage } = response as { 'processed-percentage': number }
  if (percentage !== 100) throw new Error(`${percentage}% of ${keys.length} splits were done`)
}

async function post(pdAddress: string, path: string, body: object): Promise<unknown> {
  const response = await fetch(`http://${pdAddress}/pd/api/${path}`, { method: 'POST', body: JSON.stringify(body) })
  if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`)
  return response.json()
}
