import { MiB, NoSpaceError, StrataError, systemClock } from '@stratakv/core'
import {
  type CheckedConfig,
  type Config,
  DiskHangError,
  type Endpoints,
  type Logger,
  pinoLogger,
  StorageNode,
  type UnknownKey,
} from '@stratakv/server'
import type { FaultRun } from './fault-flags.ts'

/** Options of {@link runNode}. */
export interface NodeRun {
  readonly checked: CheckedConfig
  /** The file that the configuration comes from. Changes while the node runs are written there. */
  readonly configFile?: string | undefined
  /** Tells in the greeting where the data is, such as a directory or `in memory`. */
  readonly data: string
  /** Absent: no faults can be injected. */
  readonly faults?: FaultRun | undefined
}

/** The log goes to standard error by default. Standard output is for what programs read. */
const stderrFd = 2

/**
 * Runs one node until SIGINT or SIGTERM, and prints its addresses on standard output once it serves.
 *
 * @throws errors of opening, serving and closing the node. The node is closed then.
 */
export async function runNode({ checked, configFile, data, faults }: NodeRun): Promise<void> {
  const { config, unknownKeys } = checked
  const logger = openLog(config)
  warnOfUnknownKeys(unknownKeys, logger)
  const stop = stopSignal()
  const stopping = new AbortController()
  void stop.then(() => stopping.abort())
  let node: StorageNode
  try {
    node = await StorageNode.open({
      config,
      logger,
      signal: stopping.signal,
      processMetrics: true,
      profiling: true,
      ...(configFile === undefined ? {} : { configFile }),
      ...(faults === undefined ? {} : { faults: faults.options }),
    })
  } catch (error) {
    if (!stopping.signal.aborted) throw error
    logger.info(`${await stop}: ended before the node was open`)
    return
  }
  let reason: string
  try {
    if (faults !== undefined) node.faults.addAll(faults.rules)
    const endpoints = await node.serve()
    greet(greeting(node, endpoints, data, faults === undefined ? undefined : node.faults.seed), logger)
    reason = await Promise.race([stop, failure(node)])
  } catch (error) {
    await node.close()
    throw error
  }
  logger.info(`${reason}: shutting down`)
  await node.close()
  logger.info('shut down cleanly')
}

/**
 * Resolves when the store has failed and the process should end. Never resolves for a full disk, because the store can still be read then.
 */
async function failure(node: StorageNode): Promise<string> {
  const error = await node.failed
  if (error instanceof DiskHangError) {
    // The log file may be on that disk, and `process.exit` would wait for the threads that are blocked on it.
    process.stderr.write(`error: ${error.message}\n`)
    process.kill(process.pid, 'SIGKILL')
    // Process 1 of a container cannot kill itself.
    process.abort()
  }
  const isFull = error instanceof NoSpaceError || error.cause instanceof NoSpaceError
  if (isFull) return new Promise(() => {})
  process.exitCode = 1
  return `the disk failed (${error.message})`
}

export function warnOfUnknownKeys(unknownKeys: readonly UnknownKey[], logger: Logger): void {
  for (const { key, nearest } of unknownKeys) {
    logger.warn(`configuration key ${key} is unknown and ignored${nearest ? `; did you mean ${nearest}?` : ''}`)
  }
}

/** Opens the log that `log.*` describes. @throws LogFileError */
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
 * Runs a command. If it fails, prints the error and sets exit code 1. Errors other than StrataError are bugs and are printed with their
 * stack.
 */
export async function tellingErrors(run: () => Promise<void>): Promise<void> {
  try {
    await run()
  } catch (error) {
    const text = error instanceof StrataError ? error.message : error instanceof Error ? error.stack : String(error)
    process.stderr.write(`error: ${text}\n`)
    process.exitCode = 1
  }
}

/** Exit codes that a shell reports for a process that was ended by a signal: 128 plus the signal's number. */
const exitCodeOf = { SIGINT: 130, SIGTERM: 143 } as const

/**
 * Resolves with the reason to stop: SIGINT, SIGTERM, or the end of a parent process. A second signal ends the process at once, which is
 * safe for the data.
 */
export function stopSignal(): Promise<string> {
  return new Promise((resolve) => {
    let isAsked = false
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.on(signal, () => {
        if (isAsked) process.exit(exitCodeOf[signal])
        isAsked = true
        resolve(signal)
      })
    }
    // Stores of `playground --processes` are child processes. They end when the playground is gone.
    process.once('disconnect', () => resolve('the parent process is gone'))
    // Without this, the listener would keep the process alive.
    process.channel?.unref()
  })
}

/** Prints the greeting. If nobody reads it, as behind `| head`, the node serves all the same. */
export function greet(text: string, logger: Logger): void {
  process.stdout.on('error', (error) => logger.debug('the greeting was not read', { error: String(error) }))
  process.stdout.write(text)
}

function greeting(node: StorageNode, endpoints: Endpoints, data: string, faultSeed: number | undefined): string {
  const { pd, store, status, dashboard } = endpoints
  const isSecured = node.config['security.cert-path'] !== ''
  const join = node.config['embedded-pd.join']
  // A client that knows all members can start while one of them is down.
  const pds = join.length > 0 ? join : [pd]
  const scheme = isSecured ? 'https' : 'http'
  const faults =
    faultSeed === undefined
      ? ''
      : `\n  faults             ${status === undefined ? '' : `${scheme}://${status}/faults, `}seed ${faultSeed}`
  return `
StrataKV is ready (cluster ${node.clusterId}${isSecured ? ', TLS' : ''})

  placement driver   ${pds.join(',')}      give ${pds.length > 1 ? 'these' : 'this one'} to TiKV clients
  store              ${store}
  status             ${status === undefined ? 'off' : `${scheme}://${status}/metrics`}
  dashboard          ${dashboard ?? 'off'}
  data               ${data}${faults}

  Go:      rawkv.NewClientWithOpts(ctx, []string{${pds.map((address) => `"${address}"`).join(', ')}})
  go-ycsb: go-ycsb load tikv -P workloads/workloada -p tikv.pd=${pds.join(',')} -p tikv.type=raw

Ctrl-C stops it.
`
}
