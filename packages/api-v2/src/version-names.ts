import type { ApiVersion, ApiVersionName } from '@stratakv/core'
import { v1 } from './v1.ts'
import { v1Ttl } from './v1-ttl.ts'
import { v2 } from './v2.ts'

let versions: ReadonlyMap<string, ApiVersion> | undefined

/**
 * Returns the built-in version with a name from a backup, a record or an error, so that you can test its capabilities.
 * The result is shared and frozen.
 */
export function apiVersionNamed(name: ApiVersionName): ApiVersion
/** Returns the built-in version with this name, or `undefined` if there is none. */
export function apiVersionNamed(name: string): ApiVersion | undefined
export function apiVersionNamed(name: string): ApiVersion | undefined {
  versions ??= new Map([v1(), v1Ttl(), v2()].map((version) => [version.name, Object.freeze(version)]))
  return versions.get(name)
}
