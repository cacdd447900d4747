import type { HttpHandler, StoreId } from '@stratakv/core'
import { pprofError } from './pprof/pprof-http.ts'

/**
 * Creates the profile endpoints for a store whose process is profiled by another store. They return an error that names
 * the profiling store.
 */
export function createSharedProfilesHandler(profilingStoreId: StoreId): HttpHandler {
  return ({ path }) =>
    /^\/(profiles|debug\/pprof)(\/|$)/.test(path)
      ? pprofError(501, `this store shares a process with store ${profilingStoreId}, whose profiles cover both`)
      : undefined
}
