import { type Logger, MiB, StrataError, sleep, systemClock } from '@stratakv/core'
import { embeddedClock } from '@stratakv/core/internal'
import type { Dashboard } from '@stratakv/dashboard'
import { type FaultOptions, type Faults, faultInjection } from '@stratakv/fault-injection'
import {
  type CheckedConfig,
  CompositionError,
  type Config,
  DiskHangError,
  type Endpoints,
  StorageNode,
  StoreRemovedError,
} from '@stratakv/server'
import { memberEndpoints, memoryBudgets, redactKeys } from '@stratakv/server/internal'
import type { Profiler } from '@stratakv/status-server'
import { pinoLogger } from '@stratakv/telemetry'
import { isNoSpace, restartWhenSpaceIsFree } from './disk-full-restart.ts'
import { limitHeapGrowth } from './heap-growth.ts'
import { formatImplementations } from './implementation-lines.ts'
import type { Plugin } from './node-modules.ts'
import { collectWhileBusy } from './periodic-gc.ts'
import type { PlaygroundTidb } from './playground-tidb.ts'
import type { StoreReady, StoreRemoved } from './supervisor/supervised-store.ts'
import { warnAboutUnknownKeys } from './unused-keys.ts'

export interface RunNodeOptions {
  readonly checkedConfig: CheckedConfig
  readonly composition: Required<Plugin>
  /** The file that the configuration was loaded from. Online configuration changes are written back to this file. */
  readonly configFile?: string | undefined
  /** The data location shown in the startup banner, such as a directory or `in memory`. */
  readonly dataLocation: string
  /** If omitted, fault injection is disabled. */
  readonly faults?: FaultOptions | undefined
  /** True in a child process of a supervisor, which gets a message instead of the banner. */
  readonly isSupervised?: boolean | undefined
  /** Started after the node, and stopped before it. */
  readonly tidb?: PlaygroundTidb | undefined
  /** Runs before the banner is printed, and resolves to the part of it that says how to connect. */
  readonly onServe?: ((pdAddress: string) => Promise<string>) | undefined
}

/** The log goes to standard error by default. Standard output is reserved for machine-readable output. */
const stderrFd = 2

/**
 * Runs one node until SIGINT, SIGTERM or SIGHUP, and prints its addresses to standard output once it is serving.
 *
 * @throws any startup or shutdown error, after closing the node
 */
export async function runNode({
  checkedConfig,
  composition,
  configFile,
  dataLocation,
  faults,
  isSupervised,
  tidb,
  onServe,
}: RunNodeOptions): Promise<void> {
  const { config, unknownKeys } = checkedConfig
  const logger = openLog(config)
  warnAboutUnknownKeys(unknownKeys, logger)
  const stopReason = waitForStopSignal()
  const signal = startupSignal(stopReason)

  const open = (values: Config) =>
    StorageNode.open({
      ...composition,
      modules: [...(faults ? [faultInjection(faults)] : []), ...composition.modules],
      config: values,
      logger,
      signal,
      processMetrics: true,
      // Unmodified TiKV clients expect API V1.
      defaultApiVersion: 1,
      ...(configFile === undefined ? {} : { configFile }),
    })

  let node: StorageNode
  try {
    node = await open(config)
  } catch (error) {
    if (isSupervised && error instanceof StoreRemovedError) {
      const storeRemoved: StoreRemoved = { storeId: error.storeId, replicaCount: error.replicaCount }
      return new Promise((resolve) => process.send?.({ storeRemoved }, () => resolve()))
    }
    if (isSupervised) await reportLateRemoval(error)
    if (!isStopRequested(signal)) throw error
    if (error !== signal.reason) logger.warn(String(error))
    logger.info(`${await stopReason}: startup aborted`)
    return
  }

  limitHeapGrowth(embeddedClock(), memoryBudgets(node.config).limitBytes)
  collectWhileBusy(embeddedClock())

  let reason: string
  try {
    // Starting the profiler pauses the process, and for longer under load. Its module logs a failure.
    if (config['continuous-profiling.enable' as keyof Config])
      await node
        .module<Profiler>('profiler')
        .get()
        .catch(() => {})

    const endpoints = await node.serve()
    const storeReady: StoreReady = {
      storeId: node.store.storeId,
      clusterId: `${node.clusterId}`,
      implementations: node.implementations,
      address: endpoints.store,
      statusAddress: endpoints.status,
    }
    if (isSupervised) process.send?.({ storeReady })
    else if (tidb === undefined || (await tidb.start(endpoints.pd, stopReason)))
      printBanner(
        formatBanner(
          node,
          endpoints,
          dataLocation,
          faults === undefined ? undefined : node.module<Faults>('faults').seed,
          tidb?.banner ?? (await onServe?.(endpoints.pd)),
        ),
        logger,
      )

    const ended = Promise.race([stopReason, ...(tidb ? [tidb.failure()] : [])])
    for (;;) {
      const outcome = await Promise.race([ended, node.failed])
      if (typeof outcome === 'string' || !isNoSpace(outcome)) {
        reason = typeof outcome === 'string' ? outcome : handleFatalError(node, outcome)
        break
      }
      node = await restartWhenSpaceIsFree(node, open, { clock: systemClock(), logger, signal })
      if (!signal.aborted) continue
      reason = await stopReason
      break
    }
  } catch (error) {
    if (isSupervised) await reportLateRemoval(error)
    await tidb?.stop()
    await node.close()
    throw error
  }

  logger.info(`${reason}: shutting down`)
  await tidb?.stop()
  await node.close()
  logger.info('shut down cleanly')
}

/** Asks the supervisor for another start if PD has removed the store since it checked. That start counts the replicas. */
async function reportLateRemoval(error: unknown): Promise<void> {
  if (/store \d+ is tombstone/.test(String(error)))
    await new Promise((resolve) => process.send?.({ isRemovedLate: true }, resolve))
}

/** Sets the exit code for a node that has failed, and returns the shutdown reason. */
function handleFatalError(node: StorageNode, error: Error): string {
  if (error instanceof DiskHangError) {
    // Bypass the logger and `process.exit`: the log file may be on the hung disk, and `process.exit` would wait for
    // the threads that are blocked on that disk.
    process.stderr.write(`error: ${error.message}\n`)
    process.kill(process.pid, 'SIGKILL')
    // Fallback for PID 1 in a container, where a SIGKILL that the process sends to itself is ignored.
    process.abort()
  }
  process.exitCode = 1
  return `fatal error (${node.config['security.redact-info-log'] ? redactKeys(error.message) : error.message})`
}

/** Creates the logger from the `log.*` configuration keys. @throws LogFileError */
export function openLog(config: Config): Logger {
  const path = config['log.file.filename']
  const output =
    path === ''
      ? { fd: stderrFd }
      : {
          path,
          maxSizeBytes: MiB(config['log.file.max-size']),
          maxDays: config['log.file.max-days'],
          maxBackupCount: config['log.file.max-backups'],
        }
  return pinoLogger({ clock: systemClock() }, { level: config['log.level'], format: config['log.format'], output })
}

/**
 * Runs a command. If it fails, prints the error and sets exit code 1. Errors other than StrataError are bugs and are
 * printed with their stack.
 */
export async function withErrorReporting(run: () => Promise<void>): Promise<void> {
  try {
    await run()
  } catch (error) {
    const text = error instanceof StrataError ? error.message : error instanceof Error ? error.stack : String(error)
    const cause = error instanceof CompositionError ? error.cause : undefined
    const isPluginBug = cause instanceof TypeError || cause instanceof ReferenceError
    process.stderr.write(`error: ${text}\n${isPluginBug ? `${cause.stack}\n` : ''}`)
    process.exitCode = 1
  }
}

/** Like `withErrorReporting`, but then exits, because a plugin may have left a timer or a socket behind. */
export async function runAndExit(run: () => Promise<void>): Promise<never> {
  const reportStall = () => {
    process.stderr.write(
      'error: the node waits for a promise that can never settle, probably from a part of a plugin\n',
    )
    process.exitCode = 1
  }
  const watchExit = () => process.once('exit', reportStall)
  process.once('beforeExit', watchExit)
  await withErrorReporting(run)
  process.off('beforeExit', watchExit).off('exit', reportStall)
  const flushed = [process.stdout, process.stderr].map(
    (stream) => new Promise((resolve) => stream.on('error', resolve).write('', resolve)),
  )
  // Nobody may be reading the output.
  await Promise.race([Promise.all(flushed), sleep(systemClock(), 1000)])
  process.exit()
}

const stalled = new Error('startup waits for a promise that can never settle')

/**
 * Returns the signal for a node's startup. It also aborts when the event loop runs empty, so that the node reports
 * which module it is waiting for.
 */
export function startupSignal(stopReason: Promise<string>): AbortSignal {
  const startup = new AbortController()
  void stopReason.then(() => startup.abort())
  process.once('beforeExit', () => startup.abort(stalled))
  return startup.signal
}

/** True if a signal from `startupSignal` was aborted by a request to stop. */
export function isStopRequested(signal: AbortSignal): boolean {
  return signal.aborted && signal.reason !== stalled
}

/** The exit code that a shell reports for a process terminated by a signal: 128 plus the signal number. */
const signalExitCodes = { SIGINT: 130, SIGTERM: 143 } as const

/**
 * The kernel does not terminate PID 1 of a container by a signal that has no handler. This restores the usual behavior
 * for as long as the command has no handler of its own.
 */
export function exitOnUnhandledStopSignal(): void {
  for (const [signal, code] of Object.entries(signalExitCodes))
    process.on(signal, () => process.listenerCount(signal) === 1 && process.exit(code))
}

/**
 * Resolves with the reason to stop: SIGINT, SIGTERM or SIGHUP. A second signal terminates the process immediately, which
 * does not risk data loss.
 */
export function waitForStopSignal(): Promise<string> {
  return new Promise((resolve) => {
    // A closing terminal can send SIGHUP twice, so it never counts as a second signal.
    process.on('SIGHUP', () => resolve('SIGHUP'))
    let isStopping = false
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.on(signal, () => {
        if (isStopping) process.exit(signalExitCodes[signal])
        isStopping = true
        resolve(signal)
      })
    }
  })
}

/** Prints the startup banner. The node keeps serving if standard output is closed, as with `| head`. */
export function printBanner(text: string, logger: Logger): void {
  process.stdout.on('error', (error) => logger.debug('failed to write the startup banner', { error: String(error) }))
  process.stdout.write(text)
}

function formatBanner(
  node: StorageNode,
  endpoints: Endpoints,
  dataLocation: string,
  faultSeed: number | undefined,
  howToConnect: string | undefined,
): string {
  const { pd, store, status } = endpoints
  const dashboard = node.module<Dashboard | undefined>('dashboard')?.url
  const isTlsEnabled = node.config['security.cert-path'] !== ''
  const joinAddresses = memberEndpoints(node.config)
  // List every PD member, so that a client can connect while one of them is down.
  const pdAddresses = joinAddresses.length > 0 ? joinAddresses : [pd]
  const scheme = isTlsEnabled ? 'https' : 'http'
  const faults =
    faultSeed === undefined
      ? ''
      : `\n  faults             ${status === undefined ? '' : `${scheme}://${status}/faults, `}seed ${faultSeed}`
  const rawClients = `  Go:      rawkv.NewClientWithOpts(ctx, []string{${pdAddresses.map((address) => `"${address}"`).join(', ')}})
  go-ycsb: go-ycsb load tikv -P workloads/workloada -p tikv.pd=${pdAddresses.join(',')} -p tikv.type=raw`
  return `
StrataKV is ready (cluster ${node.clusterId}${isTlsEnabled ? ', TLS' : ''})

  placement driver   ${pdAddresses.join(',')}      connect TiKV clients here
  store              ${store}
  status             ${status === undefined ? 'off' : `${scheme}://${status}/metrics`}
  dashboard          ${dashboard ?? 'off'}
${formatImplementations([node])}
  data               ${dataLocation}${faults}

${howToConnect ?? (isTlsEnabled ? '  Clients must connect with TLS.' : rawClients)}

Press Ctrl-C to stop.
`
}
