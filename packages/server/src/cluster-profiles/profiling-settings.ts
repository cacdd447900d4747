import { bodyText, type NodeClusterAccess } from '../cluster-access.ts'
import { formatDuration, parseDuration } from '../config/quantities.ts'
import { listClusterStores } from './cluster-profiles.ts'

/** The subset of NgMonitoring's settings that StrataKV supports. */
export interface ProfilingSettings {
  readonly continuous_profiling: {
    readonly enable: boolean
    /** Equal to `interval_seconds`, because CPU profiling runs continuously. */
    readonly profile_seconds: number
    readonly interval_seconds: number
    /** Has no effect. */
    readonly timeout_seconds: number
    readonly data_retention_seconds: number
  }
}

const timeoutSeconds = 120

/** The profiling section of a store's `GET /config` response. */
interface StoreConfig {
  readonly 'continuous-profiling': { readonly enable: boolean; readonly interval: string; readonly retention: string }
}

/**
 * Returns the settings of the first store that responds. All stores have the same settings, provided that they were
 * changed only through {@link updateProfilingSettings}.
 */
export async function getProfilingSettings(
  cluster: NodeClusterAccess,
  signal?: AbortSignal,
): Promise<ProfilingSettings> {
  let lastError = new Error('the cluster has no store')
  for (const { id } of await listClusterStores(cluster, signal)) {
    try {
      const response = await cluster.requestStore(id, '/config', signal)
      const { enable, interval, retention } = (JSON.parse(bodyText(response)) as StoreConfig)['continuous-profiling']
      const secondsOf = (text: string) => (parseDuration(text) ?? 0) / 1000
      return {
        continuous_profiling: {
          enable,
          profile_seconds: secondsOf(interval),
          interval_seconds: secondsOf(interval),
          timeout_seconds: timeoutSeconds,
          data_retention_seconds: secondsOf(retention),
        },
      }
    } catch (error) {
      signal?.throwIfAborted()
      lastError = error as Error
    }
  }
  throw lastError
}

/**
 * Changes the settings of all stores.
 *
 * @param body JSON such as `{"continuous_profiling": {"enable": false}}`; `profile_seconds` and `timeout_seconds` are
 * ignored
 * @throws if the body is invalid or a store rejects the change; in the latter case, other stores may have applied the
 * change
 */
export async function updateProfilingSettings(
  cluster: NodeClusterAccess,
  body: string,
  signal?: AbortSignal,
): Promise<void> {
  const changes = parseConfigChanges(body)
  const stores = await listClusterStores(cluster, signal)
  const failures = await Promise.all(
    stores.map(async ({ id }) => {
      try {
        const response = await cluster.postToStore(id, '/config', changes, signal)
        return response.status === 200 ? [] : [`store ${id}: ${bodyText(response).trim()}`]
      } catch (error) {
        return [`store ${id}: ${error instanceof Error ? error.message : String(error)}`]
      }
    }),
  )
  if (failures.flat().length > 0) throw new Error(failures.flat().join('; '))
}

/** Translates a request body into config changes. */
function parseConfigChanges(body: string): Record<string, unknown> {
  const requested: unknown = JSON.parse(body)
  const { continuous_profiling: settings, ...others } = (requested ?? {}) as Record<string, unknown>
  const [unsupportedKey] = Object.keys(others)
  if (unsupportedKey !== undefined) throw new Error(`config ${unsupportedKey} cannot be changed here`)
  if (typeof settings !== 'object' || settings === null) throw new Error('continuous_profiling must be an object')
  const changes: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(settings)) {
    if (name === 'profile_seconds' || name === 'timeout_seconds') continue
    if (name === 'enable') changes['continuous-profiling.enable'] = value
    else if (name === 'interval_seconds')
      changes['continuous-profiling.interval'] = secondsToDurationString(name, value)
    else if (name === 'data_retention_seconds')
      changes['continuous-profiling.retention'] = secondsToDurationString(name, value)
    else throw new Error(`unknown config ${name}`)
  }
  return changes
}

function secondsToDurationString(name: string, value: unknown): string {
  if (!Number.isSafeInteger(value)) throw new Error(`${name} must be an integer, got ${JSON.stringify(value)}`)
  return formatDuration((value as number) * 1000)
}
