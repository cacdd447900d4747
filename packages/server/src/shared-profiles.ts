import type { HttpHandler, StoreId } from '@stratakv/core'
import { pprofError } from './pprof/pprof-http.ts'

/**
 * Handles profile requests on a store that shares its process with the store that records the profiles. It returns an
 * error naming that store.
 */
export function createSharedProfilesHandler(profilingStoreId: StoreId): HttpHandler {
  return ({ path }) =>
    /^\/(profiles|debug\/pprof)(\/|$)/.test(path)
      ? pprofError(501, `this store shares a process with store ${profilingStoreId}, whose profiles cover both`)
      : undefined
}
