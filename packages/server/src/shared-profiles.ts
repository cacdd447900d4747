import type { HttpHandler, StoreId } from '@stratakv/core'
import { pprofError } from './pprof/pprof-http.ts'

/**
 * For a store that shares its process with another: responds with the id of the store that records the profiles of
 * both.
 */
export function sharedProfilesHttp(recordingStore: StoreId): HttpHandler {
  return ({ path }) =>
    /^\/(profiles|debug\/pprof)(\/|$)/.test(path)
      ? pprofError(501, `this store shares a process with store ${recordingStore}, whose profiles cover both`)
      : undefined
}
