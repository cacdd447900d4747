import { type Clock, ClosedError, type FileSystem, MiB, type Random, type Telemetry } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import type { AdjustableOptions, AdjustableProfiler, ContinuousProfiler } from '@stratakv/profiler'
import { loadBundleSourceMap } from './bundle-source-map.ts'
import type { ComposedNode } from './composed-node.ts'
import type { Config } from './config/keys.ts'
import { LiveConfig } from './config/live-config.ts'
import type { Logger } from './log/logger.ts'

/** The profiler of a node's process. It starts automatically shortly after the node starts. */
export interface NodeProfiler {
  /**
   * Returns the profiler, starting it if necessary. @throws FileIoError if its directory cannot be read, ClosedError
   */
  get(): Promise<ContinuousProfiler>
  close(): Promise<void>
}

export interface NodeProfilerDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  readonly logger: Logger
  readonly config: LiveConfig
  /** Returns the node's section of an `activity` profile. */
  readonly describeActivity: () => string | undefined
}

/**
 * Delay before the profiler starts. Starting it blocks the process once for about 100 ms. After this delay, the first
 * requests have been served, but other stores have not yet transferred leaders to this store.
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

/** @param directory if `undefined`, profiles are kept in memory */
export function openNodeProfiler(deps: NodeProfilerDeps, directory: string | undefined): NodeProfiler {
  const { clock, logger, config } = deps
  const options = () => profilerOptions(config.current, directory === undefined)
  let starting: Promise<AdjustableProfiler> | undefined
  let isClosed = false
  /** The profiler's current options, as JSON. */
  let appliedOptions = ''
  const get = async () => {
    if (isClosed) throw new ClosedError('profiler')
    appliedOptions = JSON.stringify(options())
    starting ??= start(deps, options(), directory)
    return starting
  }
  const startIfEnabled = () => {
    if (!config.current['continuous-profiling.enable']) return
    get().catch((error) => logger.warn('failed to start the profiler', { error: String(error) }))
  }
  const timer = clock.after(startDelayMs, startIfEnabled)
  config.onChange(() => {
    // Skip changes of unrelated keys, because reconfiguring ends the current profile.
    if (isClosed || JSON.stringify(options()) === appliedOptions) return
    if (starting === undefined) return startIfEnabled()
    appliedOptions = JSON.stringify(options())
    starting.then((profiler) => profiler.adjust(options())).catch(() => {})
  })
  return {
    get,
    async close() {
      isClosed = true
      timer.cancel()
      // A failed start was already logged or thrown to its caller.
      const profiler = await starting?.catch(() => undefined)
      await profiler?.close()
    },
  }
}

/**
 * Like {@link openNodeProfiler}, for a standalone PD process.
 *
 * @param directory PD's directory; if `undefined`, profiles are kept in memory
 */
export function openPdProfiler(
  deps: Omit<NodeProfilerDeps, 'config' | 'describeActivity'>,
  directory: string | undefined,
  config: Config,
): NodeProfiler {
  const profilesDirectory = directory === undefined ? undefined : `${directory}/profiles`
  return openNodeProfiler(
    { ...deps, config: new LiveConfig(config), describeActivity: () => undefined },
    profilesDirectory,
  )
}

async function start(
  { fs, clock, random, telemetry, logger, config, describeActivity }: NodeProfilerDeps,
  options: AdjustableOptions,
  directory: string | undefined,
): Promise<AdjustableProfiler> {
  // Imported lazily to speed up startup.
  const { startProfiler } = await import('@stratakv/profiler')
  const locate = await loadBundleSourceMap(import.meta.filename)
  const logStorageStatus = (reason: string | undefined) => {
    if (reason === undefined) logger.info('resumed storing profiles')
    else logger.warn('cannot store profiles', { reason })
  }
  return startProfiler(
    {
      fileSystem: directory === undefined ? createMemoryDisk({ random }) : fs,
      clock,
      random,
      telemetry,
      describeActivity,
      onErrorChange: logStorageStatus,
      ...(locate && { locate }),
    },
    {
      ...options,
      frequencyHz: config.current['continuous-profiling.frequency'],
      directory: directory ?? '/profiles',
    },
  )
}

function profilerOptions(config: Config, isInMemory: boolean): AdjustableOptions {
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

/** Formats the node's section of an `activity` profile. */
export function formatActivity({ regions, lockManager }: ComposedNode): string {
  return `store\n  regions ${regions.length}\n  transactions waiting for a lock ${lockManager.waiterManager.activeWaits.length}\n`
}
