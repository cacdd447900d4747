import { type Polled, readJson, usePolling } from './polled.ts'

/** The response of one store. */
export interface StoreResponse<T> {
  readonly storeId: number
  /** `undefined` if the request failed. */
  readonly value: T | undefined
  /** Why the request failed. */
  readonly error: string | undefined
}

interface StoreList {
  readonly stores: readonly { readonly store: { readonly id: number } }[]
}

/** Polls the same path on the status port of every store. An unreachable store does not affect the others. */
export function useStoreResponses<T>(path: string, pollIntervalMs?: number): Polled<readonly StoreResponse<T>[]> {
  return usePolling(
    path,
    async (signal) => {
      const { stores } = await readJson<StoreList>('pd/stores', signal)
      const ids = stores.map(({ store }) => store.id).sort((left, right) => left - right)
      return Promise.all(
        ids.map(async (storeId): Promise<StoreResponse<T>> => {
          try {
            return { storeId, value: await readJson<T>(`stores/${storeId}/${path}`, signal), error: undefined }
          } catch (error) {
            return { storeId, value: undefined, error: error instanceof Error ? error.message : String(error) }
          }
        }),
      )
    },
    pollIntervalMs,
  )
}

/** Concatenates the lists that `getEntries` extracts from the responses, and tags each item with its store ID. */
export function collectEntries<T, Entry>(
  responses: readonly StoreResponse<T>[],
  getEntries: (value: T) => readonly Entry[],
): (Entry & { readonly storeId: number })[] {
  return responses.flatMap(({ storeId, value }) =>
    value === undefined ? [] : getEntries(value).map((entry) => ({ ...entry, storeId })),
  )
}
