import { useEffect, useState } from 'preact/hooks'
import { readJson } from '../data/polled.ts'

/** The region that currently contains a key. Its boundaries may have changed since the time that the heatmap shows. */
export interface RegionLocation {
  readonly regionId: number
  /** The leader's store, or `undefined` if there is no leader. */
  readonly storeId: number | undefined
}

interface RegionList {
  readonly regions?: readonly { readonly id: number; readonly leader?: { readonly store_id?: number } }[] | null
}

/** Looks up the regions of keys in PD. Keys that PD cannot locate are omitted. @param keys hex-encoded keys */
export function useRegionLocations(keys: readonly string[]): ReadonlyMap<string, RegionLocation> {
  const [locations, setLocations] = useState<ReadonlyMap<string, RegionLocation>>(new Map())
  const joinedKeys = keys.join()
  useEffect(() => {
    const abortController = new AbortController()
    const find = async (key: string) => {
      const query = `format=hex&limit=1&key=${key}`
      // Ignore failures: the key is omitted, and the heatmap panel reports it if PD is unavailable.
      const response = await readJson<RegionList>(`pd/regions/key?${query}`, abortController.signal).catch(
        () => undefined,
      )
      const region = response?.regions?.[0]
      return region && ([key, { regionId: region.id, storeId: region.leader?.store_id }] as const)
    }
    void Promise.all(keys.map(find)).then((found) => {
      if (!abortController.signal.aborted) setLocations(new Map(found.filter((entry) => entry !== undefined)))
    })
    return () => abortController.abort()
  }, [joinedKeys])
  return locations
}
