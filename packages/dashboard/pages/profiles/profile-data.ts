import { coveringProfiles, snapshotProfiles } from '@stratakv/profiler/internal'
import { useEffect, useState } from 'preact/hooks'
import { apiFetch } from '../data/api-fetch.ts'
import { type Polled, readJson } from '../data/polled.ts'
import type { ProfileSelection, TimeRange } from './profile-view.ts'
import type { ProfileKind, StoredProfile } from './stored-profile.ts'

/** One store's profile list: the metadata of its profiles, without their contents. */
export interface StoreProfileEntries {
  readonly storeId: number
  readonly entries: readonly StoredProfile[]
  /** The error message if the request to the store failed. */
  readonly error: string | undefined
}

interface EntryQuery extends TimeRange {
  readonly kind: ProfileKind
  readonly thread?: string | undefined
}

const pollIntervalMs = 30_000

/** Lists each store's profiles. An unreachable store is included with its error. */
function listProfiles(
  storeIds: readonly number[],
  { fromMs, toMs, kind, thread }: EntryQuery,
  signal: AbortSignal,
): Promise<StoreProfileEntries[]> {
  const query = new URLSearchParams({ from: `${fromMs}`, to: `${toMs}`, kind, ...(thread && { thread }) })
  return Promise.all(
    storeIds.map(async (storeId) => {
      try {
        const path = `stores/${storeId}/profiles?${query}`
        const { profiles } = await readJson<{ profiles: readonly StoredProfile[] }>(path, signal)
        return { storeId, entries: profiles, error: undefined }
      } catch (error) {
        signal.throwIfAborted()
        return { storeId, entries: [], error: error instanceof Error ? error.message : String(error) }
      }
    }),
  )
}

/** Polls the metadata of each store's main-thread CPU profiles, which includes its event loop utilization. */
export function useMainThreadProfiles(
  storeIds: readonly number[],
  { fromMs, toMs }: TimeRange,
): readonly StoreProfileEntries[] {
  const [stores, setStores] = useState<readonly StoreProfileEntries[]>([])
  const ids = storeIds.join()
  useEffect(() => {
    const abortController = new AbortController()
    const read = () =>
      listProfiles(storeIds, { fromMs, toMs, kind: 'cpu', thread: 'main' }, abortController.signal).then(
        setStores,
        () => {},
      )
    void read()
    const timer = setInterval(() => document.hidden || void read(), pollIntervalMs)
    return () => {
      abortController.abort()
      clearInterval(timer)
    }
  }, [ids, fromMs, toMs])
  return stores
}

/** The profiles fetched for one selection. */
export interface FetchedProfiles {
  /** The profile files, grouped by store. Stores without files are omitted. */
  readonly stores: readonly (readonly Uint8Array[])[]
  /** Names of all threads that have profiles in the time range. */
  readonly threads: readonly string[]
  /** Messages about missing data. */
  readonly warnings: readonly string[]
}

/**
 * Duration of an hourly aggregate profile. An aggregate that overlaps the requested range can start up to this long
 * before the range.
 */
const hourMs = 3_600_000

/**
 * Fetches the selected profiles. All files of a store are downloaded in a single request.
 * @throws the abort reason of `signal`
 */
export async function readProfiles(
  { fromMs, toMs }: ProfileSelection,
  { storeIds, kind, thread }: { readonly storeIds: readonly number[] } & Pick<EntryQuery, 'kind' | 'thread'>,
  signal: AbortSignal,
): Promise<FetchedProfiles> {
  const lists = await listProfiles(storeIds, { fromMs: Math.max(0, fromMs - hourMs), toMs, kind }, signal)
  const warnings = lists.flatMap(({ storeId, error }) => (error === undefined ? [] : [`Store ${storeId}: ${error}`]))
  const threads = new Set<string>()
  const select = kind === 'cpu' ? coveringProfiles : snapshotProfiles
  const stores = await Promise.all(
    lists.map(async ({ storeId, entries }) => {
      const selected = select(entries, { fromMs, toMs })
      for (const entry of selected) threads.add(entry.thread)
      if (!selected.some((entry) => entry.thread === (thread ?? entry.thread))) return undefined
      const query = new URLSearchParams({ from: `${fromMs}`, to: `${toMs}`, kind, ...(thread && { thread }) })
      try {
        return splitFiles(await readBytes(`stores/${storeId}/profiles/files?${query}`, signal))
      } catch (error) {
        signal.throwIfAborted()
        warnings.push(`Store ${storeId}: ${error instanceof Error ? error.message : String(error)}`)
        return undefined
      }
    }),
  )
  return {
    stores: stores.filter((files) => files !== undefined).filter(({ length }) => length > 0),
    threads: [...threads].sort(),
    warnings,
  }
}

/**
 * Fetches a store's latest activity report as of the end of a time range. Returns an empty string if there is none.
 * @throws if a request to the store fails
 */
export async function readActivity(storeId: number, { toMs }: ProfileSelection, signal: AbortSignal): Promise<string> {
  const query = { fromMs: Math.max(0, toMs - hourMs), toMs, kind: 'activity' } as const
  const [{ entries, error } = { entries: [], error: undefined }] = await listProfiles([storeId], query, signal)
  if (error !== undefined) throw new Error(error)
  const [last] = snapshotProfiles(entries, { fromMs: toMs - 1, toMs })
  if (last === undefined) return ''
  const { kind, thread, unixMs, durationMs } = last
  const fileQuery = new URLSearchParams({ kind, thread, at: `${unixMs}`, duration: `${durationMs}` })
  return new TextDecoder().decode(await readBytes(`stores/${storeId}/profiles/data?${fileQuery}`, signal))
}

/** Splits concatenated files, each prefixed with a 4-byte length. */
function splitFiles(bytes: Uint8Array): Uint8Array[] {
  const files: Uint8Array[] = []
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  for (let offset = 0; offset < bytes.length;) {
    const endOffset = offset + 4 + view.getUint32(offset)
    // Copy, because each file's buffer is transferred to the worker.
    files.push(bytes.slice(offset + 4, endOffset))
    offset = endOffset
  }
  return files
}

async function readBytes(path: string, signal: AbortSignal): Promise<Uint8Array> {
  return new Uint8Array(await (await apiFetch(path, signal)).arrayBuffer())
}

/** Runs `read` whenever `key` changes. The previous value is retained until the next one arrives. */
export function useAsyncValue<T>(
  key: string,
  read: (signal: AbortSignal) => Promise<T>,
): Polled<T> & { isLoading: boolean } {
  const [state, setState] = useState<Polled<T> & { isLoading: boolean }>({
    value: undefined,
    receivedAtMs: undefined,
    error: undefined,
    isLoading: true,
  })
  useEffect(() => {
    const abortController = new AbortController()
    setState((previous) => ({ ...previous, isLoading: true }))
    read(abortController.signal).then(
      (value) =>
        abortController.signal.aborted ||
        setState({ value, receivedAtMs: Date.now(), error: undefined, isLoading: false }),
      (error) => {
        const text = error instanceof Error ? error.message : String(error)
        if (!abortController.signal.aborted) setState((previous) => ({ ...previous, error: text, isLoading: false }))
      },
    )
    return () => abortController.abort()
  }, [key])
  return state
}
