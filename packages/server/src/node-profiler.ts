import { type Clock, ClosedError, type FileSystem, MiB, type Random, type Telemetry } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import type { AdjustableOptions, AdjustableProfiler, ContinuousProfiler } from '@stratakv/profiler'
import { findBundledSources } from './bundled-sources.ts'
import type { ComposedNode } from './composed-node.ts'
import type { Config } from './config/keys.ts'
import { LiveConfig } from './config/live-config.ts'
import type { Logger } from './log/logger.ts'

/** The profiler of the process that a node runs in. It starts by itself a little after the node. */
export interface NodeProfiler {
  /** The running profiler, which is started now if it was not before. @throws FileIoError when its directory cannot be read, ClosedError */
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
  /** What the node tells in profiles of kind `activity`. */
  readonly describe: () => string | undefined
}

/**
 * Starting the profiler stops the process for about 100 ms, once. So long after the node's start nobody waits for its first answer any more,
 * and other stores have not handed leaders over yet.
 */
const startDelayMs = 3000

/** Profiles of a node in memory take the memory of its data. */
const maxMemoryBytes = MiB(16)

/** The disk space that profiles leave free, as a multiple of what data leave free. So profiles are gone long before data are refused. */
const reserveFactor = 4
const minFreeBytes = MiB(256)

/** @param directory absent: profiles are kept in memory */
export function openNodeProfiler(deps: NodeProfilerDeps, directory: string | undefined): NodeProfiler {
  const { clock, logger, config } = deps
  const options = () => optionsOf(config.current, directory === undefined)
  let starting: Promise<AdjustableProfiler> | undefined
  let isClosed = false
  /** The options that the profiler has, as text. */
  let known = ''
  const get = async () => {
    if (isClosed) throw new ClosedError('profiler')
    known = JSON.stringify(options())
    starting ??= start(deps, options(), directory)
    return starting
  }
  const begin = () => {
    if (!config.current['continuous-profiling.enable']) return
    get().catch((error) => logger.warn('the profiler does not start', { error: String(error) }))
  }
  const timer = clock.after(startDelayMs, begin)
  config.follow(() => {
    // Most changes are of other keys, and an adjustment ends the present profile.
    if (isClosed || JSON.stringify(options()) === known) return
    if (starting === undefined) return begin()
    known = JSON.stringify(options())
    starting.then((profiler) => profiler.adjust(options())).catch(() => {})
  })
  return {
    get,
    async close() {
      isClosed = true
      timer.cancel()
      // A failed start was logged, or its caller was told.
      const profiler = await starting?.catch(() => undefined)
      await profiler?.close()
    },
  }
}

/**
 * The same for a process that has a placement driver and no store.
 *
 * @param directory that of the placement driver. Absent: profiles are kept in memory
 */
export function openPdProfiler(
  deps: Omit<NodeProfilerDeps, 'config' | 'describe'>,
  directory: string | undefined,
  config: Config,
): NodeProfiler {
  const place = directory === undefined ? undefined : `${directory}/profiles`
  return openNodeProfiler({ ...deps, config: new LiveConfig(config), describe: () => undefined }, place)
}

async function start(
  { fs, clock, random, telemetry, logger, config, describe }: NodeProfilerDeps,
  options: AdjustableOptions,
  directory: string | undefined,
): Promise<AdjustableProfiler> {
  // Imported only here, because a node starts faster without it.
  const { startProfiler } = await import('@stratakv/profiler')
  const locate = await findBundledSources(import.meta.filename)
  const onTrouble = (reason: string | undefined) => {
    if (reason === undefined) logger.info('profiles are stored again')
    else logger.warn('profiles are not stored', { reason })
  }
  return startProfiler(
    {
      fileSystem: directory === undefined ? createMemoryDisk({ random }) : fs,
      clock,
      random,
      telemetry,
      describe,
      onTrouble,
      ...(locate && { locate }),
    },
    {
      ...options,
      frequencyHz: config.current['continuous-profiling.frequency'],
      directory: directory ?? '/profiles',
    },
  )
}

function optionsOf(config: Config, isInMemory: boolean): AdjustableOptions {
  const sizeLimit = config['continuous-profiling.size-limit']
  return {
    isEnabled: config['continuous-profiling.enable'],
    intervalMs: config['continuous-profiling.interval'],
    maxOverloadDelayMs: config['continuous-profiling.overload-delay'],
    maxRecentMs: config['continuous-profiling.retention'],
    maxMergedMs: config['continuous-profiling.merged-retention'],
    maxBytes: isInMemory ? Math.min(maxMemoryBytes, sizeLimit) : sizeLimit,
    minFreeBytes: Math.max(minFreeBytes, reserveFactor * config['storage.reserve-space']),
  }
}

/** What the node is busy with, in the form of the other lines of an `activity` profile. */
export function activityOf({ regions, lockManager }: ComposedNode): string {
  return `store\n  regions ${regions.length}\n  transactions that wait for a lock ${lockManager.waits.running.length}\n`
}
