import type { PdHttpClient } from './pd-http.ts'

/** A keyspace as returned by PD's HTTP API. */
export interface KeyspaceResponse {
  readonly id: number
  readonly name: string
  /** `ENABLED`, `DISABLED`, `ARCHIVED` or `TOMBSTONE`. */
  readonly state: string
  /** Unix seconds. */
  readonly created_at: number
  readonly config?: Readonly<Record<string, string>>
}

interface KeyspacePage {
  readonly keyspaces: readonly KeyspaceResponse[] | null
  readonly next_page_token: string
}

/** Keyspaces per request. */
const pageSize = 1000

/** Fetches all keyspaces, including deleted ones. */
export async function listKeyspaces(pd: PdHttpClient, signal?: AbortSignal): Promise<readonly KeyspaceResponse[]> {
  const all: KeyspaceResponse[] = []
  for (let token = '0'; token !== '';) {
    const page = await pd.callV2<KeyspacePage>(
      'GET',
      `/keyspaces?limit=${pageSize}&page_token=${token}`,
      undefined,
      signal,
    )
    all.push(...(page.keyspaces ?? []))
    token = page.next_page_token
  }
  return all
}
