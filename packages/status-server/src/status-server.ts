import { type HttpResponse, jsonResponse, type Logger, type LogLevel, StrataError, textResponse } from '@stratakv/core'
import { logLevels } from '@stratakv/core/internal'
import { ConfigError, defineModule, keyTypes, type LiveConfig, type Module, type ModuleRoute } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import * as v from 'valibot'
import { flowReport } from './flow-http.ts'
import { startHistory } from './history/open-history.ts'
import { locksRoute } from './locks-http.ts'
import { MemoryMonitor } from './memory/memory-monitor.ts'
import { metricsRoute } from './metrics-http.ts'
import { pprofRoutes } from './profiling/pprof-http.ts'
import type { Profiler } from './profiling/profiler-module.ts'
import { profilesRoutes } from './profiling/profiles-http.ts'
import { readyRoute } from './ready-http.ts'
import { regionRoute } from './region-http.ts'
import { LoopStallMonitor } from './slow/loop-stall-monitor.ts'
import { slowReport } from './slow/slow-http.ts'

const statusKeys = {
  'dashboard.loop-stall-threshold': keyTypes.online(
    keyTypes.duration(
      '100ms',
      '10ms',
      'Event loop stalls of at least this duration are recorded in the slow log. The last 500 are kept.',
    ),
  ),
} as const

/**
 * The module `status-server` serves TiKV's HTTP API at `server.status-addr`: `/status`, `/metrics`, `/config`,
 * `/log-level`, `/region/ID` and `/debug/pprof/`. It adds `/ready`, `/locks`, `/flow-control`, `/slow`, `/history`, `/memory`
 * and `/profiles`. The PD port also serves `/metrics` and `/debug/pprof/`. Profiles require the `profiler` module.
 *
 * @example
 * ```ts
 * import { defaultModules, StorageNode } from '@stratakv/server'
 * import { profiler, statusServer } from '@stratakv/status-server'
 *
 * const anyPort = '127.0.0.1:0'
 * const node = await StorageNode.open({
 *   config: {
 *     'storage.engine': 'memory',
 *     'server.addr': anyPort,
 *     'embedded-pd.addr': anyPort,
 *     'server.status-addr': anyPort,
 *   },
 *   modules: [...defaultModules(), statusServer(), profiler()],
 * })
 * const { status } = await node.serve()
 * const response = await fetch(`http://${status}/metrics`)
 * console.log(await response.text())
 * await node.close()
 * ```
 */
export function statusServer(): Module<void> {
  return defineModule({
    name: 'status-server',
    config: statusKeys,
    setup(node) {
      const { clock, config } = node
      const profiling = { ...node, profiler: () => node.module<Profiler>('profiler') }
      const memory = new MemoryMonitor(node)
      node.route(
        { method: 'GET', path: '/status', access: 'scrapers', handle: () => textResponse(200, '') },
        { method: 'PUT', path: '/log-level', handle: ({ body }) => changeLogLevel(node.logger, body) },
        { method: 'GET', path: '/memory', handle: () => jsonResponse(200, memory.measure()) },
        metricsRoute(node, () => memory.measure()),
        ...configRoutes(config),
        ...pprofRoutes(profiling),
        ...profilesRoutes(profiling.profiler),
      )

      node.onStart(async (started) => {
        const store = internalsOf(started)
        if (config.current['server.status-addr'] === '') return
        const stalls = new LoopStallMonitor(clock, () => config.current['dashboard.loop-stall-threshold'])
        node.defer(() => stalls.close())
        node.route(
          locksRoute(clock, store),
          regionRoute(store),
          readyRoute(node, store),
          { method: 'GET', path: '/flow-control', handle: () => jsonResponse(200, flowReport(store.flowController)) },
          {
            method: 'GET',
            path: '/slow',
            handle: () =>
              jsonResponse(
                200,
                slowReport(
                  store.slowCommands,
                  stalls,
                  node.module<KeyspaceNames>('keyspace-control')?.keyspaceOfRegion,
                ),
              ),
          },
          ...(await startHistory(node, store, memory)),
        )
      })
    },
  })
}

function configRoutes(config: LiveConfig): ModuleRoute[] {
  const show = (full: string) =>
    full === 'true' || full === 'false'
      ? jsonResponse(200, config.schema.toTables(config.current, { redact: true }))
      : textResponse(400, `full must be true or false, got ${full}`)
  return [
    { method: 'GET', path: '/config', access: 'scrapers', handle: ({ query }) => show(query.get('full') ?? 'false') },
    { method: 'POST', path: '/config', handle: ({ body, query }) => changeConfig(config, body, query) },
    { method: 'PUT', path: '/config/reload', handle: () => reloadConfig(config) },
  ]
}

/**
 * Reloads the config file. The response lists the changed keys that require a restart, whereas TiKV's response is
 * always empty.
 */
async function reloadConfig(config: LiveConfig): Promise<HttpResponse> {
  try {
    const restartRequiredKeys = await config.reload()
    if (restartRequiredKeys.length === 0) return textResponse(200, '')
    return textResponse(200, `not applied, because these keys require a restart: ${restartRequiredKeys.join(', ')}\n`)
  } catch (error) {
    if (error instanceof StrataError) return textResponse(500, `failed to update, error: ${error.message}\n`)
    throw error
  }
}

const configBody = v.pipe(
  v.string(),
  v.parseJson(),
  v.custom<Record<string, unknown>>((value) => typeof value === 'object' && value !== null && !Array.isArray(value)),
)

/**
 * Accepts a JSON object with dotted keys, and saves it to the config file unless the query has `persist=false`. As in TiKV,
 * a wrong query has status 400 and every other failure 500; the message states whether the change was applied.
 */
async function changeConfig(config: LiveConfig, body: string, query: URLSearchParams): Promise<HttpResponse> {
  const parameters = query.toString()
  if (!['', 'persist=true', 'persist=false'].includes(parameters))
    return textResponse(400, `the only parameter is persist=true or persist=false, got ${parameters}\n`)

  const { success, output } = v.safeParse(configBody, body)
  if (!success) return textResponse(500, 'send a JSON object such as {"pessimistic-txn.pipelined": false}\n')
  try {
    await config.change(output, { persist: parameters !== 'persist=false' })
    return textResponse(200, '')
  } catch (error) {
    if (
      (error instanceof ConfigError && error.code === 'SERVER_CONFIG_CHANGE') ||
      (error instanceof ConfigError && error.code === 'SERVER_CONFIG_NOT_SAVED')
    )
      return textResponse(500, `${error.message}\n`)
    throw error
  }
}

/** Maps StrataKV's and TiKV's log level names to StrataKV's levels. */
const levelsByName = new Map<string, LogLevel>([
  ...logLevels.map((level) => [level, level] as const),
  ['trace', 'debug'],
  ['warning', 'warn'],
  ['critical', 'fatal'],
])
const logLevelBody = v.pipe(v.string(), v.parseJson(), v.object({ 'log-level': v.picklist([...levelsByName.keys()]) }))

/** Changes the log level until the node restarts, as on TiKV's status port. */
function changeLogLevel(logger: Logger, body: string): HttpResponse {
  const { success, output } = v.safeParse(logLevelBody, body)
  if (!success)
    return textResponse(400, `send a JSON object such as {"log-level": "debug"}. Levels are ${logLevels.join(', ')}\n`)
  if (logger.setLevel === undefined)
    return textResponse(501, 'the log level is controlled by the embedding application\n')
  logger.setLevel(levelsByName.get(output['log-level'])!)
  return textResponse(200, '')
}

/** The API of the module `keyspace-control`. */
interface KeyspaceNames {
  keyspaceOfRegion(regionId: number): string | undefined
}
