import { formatDuration, parseDuration } from '@stratakv/server/internal'
import * as v from 'valibot'
import { bodyText, type ClusterAccess, listClusterStores } from '../cluster-access.ts'

/** The subset of the settings of NgMonitoring (TiDB's continuous profiling server) that StrataKV supports. */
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

/** The profiling section of a store's `GET /config` response. The section is missing without the `profiler` module. */
interface StoreConfig {
  readonly 'continuous-profiling'?: { readonly enable: boolean; readonly interval: string; readonly retention: string }
}

/**
 * Returns the settings of the first store that responds. All stores have the same settings, provided that they were
 * changed only through {@link updateProfilingSettings}.
 */
export async function getProfilingSettings(cluster: ClusterAccess, signal?: AbortSignal): Promise<ProfilingSettings> {
  let lastError = new Error('the cluster has no store')
  for (const { id } of await listClusterStores(cluster, signal)) {
    try {
      const response = await cluster.requestStore(id, '/config', signal)
      const settings = (JSON.parse(bodyText(response)) as StoreConfig)['continuous-profiling']
      if (settings === undefined) throw new Error(`store ${id} has no profiler module`)

      const { enable, interval, retention } = settings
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
  cluster: ClusterAccess,
  body: string,
  signal?: AbortSignal,
): Promise<void> {
  const changes = parseConfigChanges(body)
  const stores = await listClusterStores(cluster, signal)
  const failures = await Promise.all(
    stores.map(async ({ id }) => {
      try {
        const response = await cluster.callStore(id, { method: 'POST', path: '/config', body: changes, signal })
        return response.status === 200 ? [] : [`store ${id}: ${bodyText(response).trim()}`]
      } catch (error) {
        return [`store ${id}: ${error instanceof Error ? error.message : String(error)}`]
      }
    }),
  )
  if (failures.flat().length > 0) throw new Error(failures.flat().join('; '))
}

const seconds = v.pipe(
  v.number(),
  v.safeInteger(),
  v.transform((count) => formatDuration(count * 1000)),
)
const settingsBody = v.strictObject({
  continuous_profiling: v.partial(
    v.strictObject({
      enable: v.unknown(),
      interval_seconds: seconds,
      data_retention_seconds: seconds,
      profile_seconds: v.unknown(),
      timeout_seconds: v.unknown(),
    }),
  ),
})

/** Translates a request body into config changes. An omitted setting is `undefined`, which JSON leaves out. */
function parseConfigChanges(body: string): Record<string, unknown> {
  const result = v.safeParse(settingsBody, JSON.parse(body))
  if (!result.success) throw new Error(`${v.getDotPath(result.issues[0]) ?? 'body'}: ${result.issues[0].message}`)
  const settings = result.output.continuous_profiling
  return {
    'continuous-profiling.enable': settings.enable,
    'continuous-profiling.interval': settings.interval_seconds,
    'continuous-profiling.retention': settings.data_retention_seconds,
  }
}
