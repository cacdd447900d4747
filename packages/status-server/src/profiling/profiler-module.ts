import { ClosedError, type MemoryUsage, MiB, type StoreId } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { createMemoryDisk } from '@stratakv/memory'
import type { AdjustableOptions, AdjustableProfiler, ContinuousProfiler } from '@stratakv/profiler'
import { defineModule, type Module, type ModuleContext, StorageNode } from '@stratakv/server'
import { type InternalStore, internalsOf } from '@stratakv/server/internal'
import { profilingKeys } from './profiling-keys.ts'

/** Options of {@link profiler}. */
export interface ProfilerOptions {
  /**
   * Another node of this process that records the profiles. This node then records none, and its profile endpoints
   * direct users to that node.
   */
  readonly sharedWith?: StorageNode
}

/** The API of the `profiler` module. */
export interface Profiler {
  /** The id of the store that records this process's profiles, if it is not this node's. */
  readonly sharedWith: StoreId | undefined
  /** Returns the profiler, starting it if necessary. @throws FileIoError if its directory cannot be read, ClosedError */
  get(): Promise<ContinuousProfiler>
}

type ProfilerContext = ModuleContext<typeof profilingKeys>

const optionsCheck = is.options<ProfilerOptions>({
  sharedWith: is.satisfying('a StorageNode', (value) => value instanceof StorageNode),
})

/**
 * Delay before the profiler starts. Starting it blocks the process once for about 100 ms. After this delay, the first
 * requests have been served, but other stores have not yet transferred leaders to this store. `stratakv server` does
 * not wait: it starts the profiler before it serves requests.
 */
const startDelayMs = 3000

/**
 * Maximum total size of profiles that are kept in memory. It is small, because they take memory away from the memory
 * engine's data.
 */
const maxMemoryBytes = MiB(16)

/**
 * Profiles are deleted when free disk space falls below this multiple of `storage.reserve-space`, long before writes
 * are rejected.
 */
const reserveFactor = 4
const minFreeBytes = MiB(256)

/**
 * The module `profiler` continuously records CPU and heap profiles in the data directory, as `continuous-profiling.*`
 * configures. The status server serves them. Profiles cover the whole process, so only one node in it may record them.
 */
export function profiler(options: ProfilerOptions = {}): Module<Profiler> {
  checkArgument('options', options, optionsCheck)
  const sharedWith = options.sharedWith?.store.storeId
  return defineModule({
    name: 'profiler',
    config: profilingKeys,
    setup: (node): Profiler => ({
      sharedWith,
      get: sharedWith === undefined ? startLazily(node) : () => options.sharedWith!.module<Profiler>('profiler').get(),
    }),
  })
}

/** Starts the profiler shortly after the node starts, or earlier if the returned function is called. */
function startLazily(node: ProfilerContext): Profiler['get'] {
  const { clock, logger, config, closing } = node
  const options = () => profilerOptions(config.current, node.dataDir === undefined)
  let store: InternalStore | undefined
  let starting: Promise<AdjustableProfiler> | undefined
  /** The options as of the last config change, as JSON. */
  let appliedOptions = JSON.stringify(options())

  const get = async () => {
    if (closing.aborted) throw new ClosedError('profiler')
    starting ??= start(node, options(), () => store && formatActivity(store, node.memory.measure()))
    return starting
  }
  const startIfEnabled = () => {
    if (closing.aborted || !config.current['continuous-profiling.enable']) return
    get().catch((error) => logger.warn('failed to start the profiler', { error: String(error) }))
  }

  let timer: { cancel(): void } | undefined
  node.onServe(() => {
    timer ??= clock.after(startDelayMs, startIfEnabled)
  })
  node.onStart((started) => {
    store = internalsOf(started)
    timer = clock.after(startDelayMs, startIfEnabled)
  })

  config.onChange(() => {
    // Skip changes of unrelated keys, because reconfiguring ends the current profile.
    if (closing.aborted || JSON.stringify(options()) === appliedOptions) return
    appliedOptions = JSON.stringify(options())
    if (starting === undefined) return startIfEnabled()
    starting.then((running) => running.adjust(options())).catch(() => {})
  })

  node.defer(async () => {
    timer?.cancel()
    // A failed start was already logged or thrown to its caller.
    await (await starting?.catch(() => undefined))?.close()
  })
  return get
}

async function start(
  { fileSystem, dataDir, clock, random, telemetry, logger, config }: ProfilerContext,
  options: AdjustableOptions,
  describeActivity: () => string | undefined,
): Promise<AdjustableProfiler> {
  // Imported lazily to speed up startup.
  const { startProfiler } = await import('@stratakv/profiler')
  const logStorageStatus = (reason: string | undefined) => {
    if (reason === undefined) logger.info('resumed storing profiles')
    else logger.warn('cannot store profiles', { reason })
  }

  return startProfiler(
    {
      fileSystem: dataDir === undefined ? createMemoryDisk({ random }) : fileSystem,
      clock,
      random,
      telemetry,
      describeActivity,
      onErrorChange: logStorageStatus,
    },
    {
      ...options,
      frequencyHz: config.current['continuous-profiling.frequency'],
      directory: `${dataDir ?? ''}/profiles`,
    },
  )
}

function profilerOptions(config: ProfilerContext['config']['current'], isInMemory: boolean): AdjustableOptions {
  const sizeLimit = config['continuous-profiling.size-limit']
  return {
    isEnabled: config['continuous-profiling.enable'],
    intervalMs: config['continuous-profiling.interval'],
    maxOverloadDelayMs: config['continuous-profiling.overload-delay'],
    recentRetentionMs: config['continuous-profiling.retention'],
    mergedRetentionMs: config['continuous-profiling.merged-retention'],
    maxBytes: isInMemory ? Math.min(maxMemoryBytes, sizeLimit) : sizeLimit,
    minFreeBytes: Math.max(minFreeBytes, reserveFactor * config['storage.reserve-space']),
  }
}

/** Formats the node's section of an `activity` profile, a text report of what the process is doing. */
function formatActivity({ regions, lockManager }: InternalStore, usages: readonly MemoryUsage[]): string {
  const owners = new Map<string, number>()
  for (const { owner, bytes } of usages) owners.set(owner, (owners.get(owner) ?? 0) + bytes)
  const memory = [...owners].map(([owner, bytes]) => `  ${owner} ${Math.round(bytes)}\n`).join('')
  return `memory by owner, bytes\n${memory}\nstore\n  regions ${regions.length}\n  transactions waiting for a lock ${lockManager?.waiterManager.activeWaits.length ?? 'unknown'}\n`
}
