import type { PlacementDriver } from '@stratakv/core'
import { TtlDetectionError } from './errors.ts'

/** Timeout per store. */
const timeoutMs = 3000

/**
 * Reads `storage.enable-ttl` from the status port of a store. Detecting the setting by sending a TTL query would be
 * unsafe: TiKV 6.1 crashes on a TTL query when TTL is disabled.
 *
 * @throws TtlDetectionError if no store responds
 */
export async function readTtlSetting(placementDriver: Pick<PlacementDriver, 'stores'>): Promise<boolean> {
  let cause: unknown
  for (const { state, statusAddress } of await placementDriver.stores({ includeTombstones: false })) {
    if (state !== 'up' || statusAddress === '') continue
    try {
      const response = await fetch(`http://${statusAddress}/config`, { signal: AbortSignal.timeout(timeoutMs) })
      const config = (await response.json()) as { readonly storage?: { readonly 'enable-ttl'?: unknown } }
      // A store without this config key predates API V1TTL.
      return config.storage?.['enable-ttl'] === true
    } catch (error) {
      cause = error
    }
  }
  throw new TtlDetectionError({ cause })
}
