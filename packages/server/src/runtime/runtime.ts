import { setMaxListeners } from 'node:events'
import { type HttpTransport, PdHttpClient } from '@stratakv/client/pd-http'
import {
  type Clock,
  type ClusterRecords,
  type HttpHandler,
  type Logger,
  MemoryTracker,
  type Rpc,
  RpcStatusError,
  silentLogger,
  systemClock,
  systemRandom,
} from '@stratakv/core'
import { ByteQuota, inBackground, is, loggerCheck } from '@stratakv/core/internal'
import { grpcRpc } from '@stratakv/grpc/channel'
import { ClusterToken, constantTimeEqual, sessionCookie } from '@stratakv/grpc/internal'
import { PdUnavailableError } from '@stratakv/grpc/pd-client'
import { createMemoryClusterRecords, createMemoryDisk } from '@stratakv/memory'
import type { Scheduler } from '@stratakv/pd-scheduler'
import { type EmbeddedPlacementDriver, schedulersCheck } from '@stratakv/pd-server'
import { prometheusTelemetry } from '@stratakv/telemetry'
import { linearMemoryBytes } from '@stratakv/wasm/internal'
import { CompositionError } from '../config/composition-error.ts'
import { applyJoinList } from '../config/join-list.ts'
import type { ConfigInput } from '../config/keys.ts'
import { LiveConfig } from '../config/live-config.ts'
import { type MemoryBudgets, memoryBudgets } from '../config/memory-budgets.ts'
import { clientTlsOptions, isTlsEnabled } from '../config/security.ts'
import type { Module, ModuleContext, NodeContext } from '../contracts/module.ts'
import { portAccessPolicy } from '../http/port-access.ts'
import { configSchema, defaultModules } from '../modules/default-modules.ts'
import { ModuleHost } from '../modules/module-host.ts'
import type { Implementation } from '../parts/implementations.ts'
import { openNodeFileSystem } from '../parts/node-file-system.ts'
import { type BaseContext, createPart, type Parts } from '../parts/parts.ts'
import { DisposalStack } from './disposal-stack.ts'
import { redactingLogger } from './log-redaction.ts'
import { samplingLogger } from './log-sampling.ts'

/** The options that storage nodes and standalone PD nodes share. */
export interface NodeOptions {
  /**
   * Values for the built-in config keys and those of `modules`. Omitted keys have their defaults. Sizes are in bytes,
   * durations in milliseconds.
   */
  readonly config?: ConfigInput
  /** The node's optional features, in the order in which they start. Default: `defaultModules()`. */
  readonly modules?: readonly Module[]
  /** Schedulers for the embedded PD, in addition to the built-in ones. Pass the same ones to every PD member. */
  readonly schedulers?: readonly Scheduler[]
  /** Default: logs nothing. */
  readonly logger?: Logger
  /**
   * Aborts the wait for PD at startup, which then rejects with the signal's reason. A module that is still starting
   * after `server.graceful-shutdown-timeout` causes a `CompositionError`. Without a signal, the node waits indefinitely.
   */
  readonly signal?: AbortSignal
  /**
   * Adds process metrics (CPU, memory, event loop, garbage collection) to the node's metrics. Default: false. Set it
   * only if the process is dedicated to this node: an embedding application usually exports its own process metrics,
   * and collection continues until the process exits.
   */
  readonly processMetrics?: boolean
}

export const nodeOptionChecks = {
  config: is.record,
  modules: is.array,
  schedulers: schedulersCheck,
  logger: loggerCheck,
  signal: is.abortSignal,
  processMetrics: is.boolean,
}

/** What the ports and modules need from PD. It is filled in as PD opens. */
interface PdAccess {
  records?: ClusterRecords | undefined
  /** The HTTP API of the PD in this process. */
  http?: HttpHandler
  leader?: () => EmbeddedPlacementDriver | undefined
}

/** What every node has, with or without a store: config, basic parts, modules and the disposal stack. */
export interface NodeRuntime {
  readonly options: NodeOptions & { readonly defaultApiVersion?: 1 | 2 }
  readonly context: NodeContext
  readonly parts: Parts
  readonly modules: ModuleHost
  readonly stack: DisposalStack
  /** The steps of a graceful shutdown, which run before anything on `stack`. */
  readonly drainStack: DisposalStack
  /** Aborted when the node starts to close. */
  readonly closing: AbortSignal
  /** Aborted with `closing` or with `options.signal`. */
  readonly startupSignal: AbortSignal
  readonly rpc: Rpc
  readonly pd: PdAccess
  readonly token: ClusterToken
  readonly budgets: MemoryBudgets
  /** Memory quota for the responses of all ports. */
  readonly responseQuota: ByteQuota
  readonly fileIo: Implementation
  /** Logs the file I/O backend. It is called last, so that the log of a failed startup contains only the cause. */
  logBackend(): void
  /** Releases everything. Idempotent. */
  close(): Promise<void>
}

/** Creates the runtime and passes it to `assemble`. If anything throws, all that has been opened is released. */
export function withRuntime<T>(options: RuntimeOptions, assemble: (runtime: NodeRuntime) => Promise<T>): Promise<T> {
  // A node outlives the request that happens to open it.
  return inBackground(() => startRuntime(options, assemble))
}

type RuntimeOptions = NodeOptions & { readonly parts?: Parts; readonly configFile?: string }

async function startRuntime<T>(options: RuntimeOptions, assemble: (runtime: NodeRuntime) => Promise<T>): Promise<T> {
  const { modules = defaultModules(), logger: givenLogger = silentLogger() } = options
  const parts = { ...options.parts }
  const schema = configSchema(modules)
  const completed = schema.complete(options.config)
  const values = completed['embedded-pd.join'].length === 0 ? completed : await applyJoinList(completed)
  const logger = values['security.redact-info-log'] ? redactingLogger(givenLogger) : givenLogger
  const budgets = memoryBudgets(values)
  const config = new LiveConfig(schema, values, options.configFile, logger)

  const stack = new DisposalStack(logger)
  const drainStack = new DisposalStack(logger)
  const closing = new AbortController()
  const startupSignal = AbortSignal.any([closing.signal, ...(options.signal ? [options.signal] : [])])
  // Every module and every call to PD may listen, and Node.js warns above ten listeners.
  setMaxListeners(0, closing.signal, startupSignal)
  let closed: Promise<void> | undefined
  const close = () => {
    closing.abort()
    if (closed === undefined) stack.defer(() => drainStack.dispose())
    closed ??= stack.dispose()
    return closed
  }

  try {
    const base = { config, logger, defer: stack.defer }
    const clock = await createPart(parts, 'clock', base, systemClock)
    const random = await createPart(parts, 'random', base, systemRandom)
    const telemetry = await createTelemetry(parts, { ...base, clock }, options.processMetrics ?? false)
    const memory = new MemoryTracker(logger)
    memory.track(() => [{ owner: 'wasm', space: 'native', bytes: linearMemoryBytes() }])
    const shared = { ...base, logger: samplingLogger(logger, clock), clock, random, telemetry, memory }

    const isMemory = values['storage.engine'] === 'memory'
    let fileIo: Implementation = { name: 'custom' }
    let logBackend = () => {}
    const fileSystem = await createPart(parts, 'fileSystem', shared, async () => {
      fileIo = { name: 'memory' }
      if (isMemory) return createMemoryDisk({ random })
      const backend = stack.use(await openNodeFileSystem(values['storage.io-backend'], { logger }))
      fileIo = backend.implementation
      logBackend = backend.logBackend
      return backend.fs
    })
    if (Boolean(fileSystem.supports.durable) === isMemory) {
      const reason = isMemory
        ? 'it is durable, but a node with storage.engine = "memory" has no directory in which to write'
        : 'it is not durable, so a restart would keep the data but lose the Raft log and snapshots'
      throw new CompositionError('part fileSystem', reason)
    }

    const context = { ...shared, fileSystem }
    const rpc = await createPart(parts, 'rpc', context, () =>
      stack.use(grpcRpc({ clock, random }, clientTlsOptions(values))),
    )

    const pd: PdAccess = {}
    const ownRecords = createMemoryClusterRecords()
    const records: ClusterRecords = {
      read: (prefix) => (pd.records ?? ownRecords).read(prefix),
      replace: (name, revision, text) => (pd.records ?? ownRecords).replace(name, revision, text),
    }
    // The token must be unpredictable, so the `random` part is not used.
    const token = new ClusterToken({ records, clock, random: systemRandom() }, values['dashboard.token'])

    return await assemble({
      options,
      context,
      parts,
      stack,
      drainStack,
      startupSignal,
      rpc,
      pd,
      token,
      budgets,
      fileIo,
      logBackend,
      close,
      modules: new ModuleHost(modules, { clock, config, logger, startupSignal }),
      closing: closing.signal,
      responseQuota: new ByteQuota(budgets.maxResponseBytes),
    })
  } catch (error) {
    const failure = startupError(error, options.signal)
    closing.abort()
    await stack.disposeAndLog()
    throw failure
  }
}

/** Returns the reason of `signal` if it has ended the wait for PD that failed with `error`, and otherwise `error`. */
export function startupError(error: unknown, signal: AbortSignal | undefined): unknown {
  const isFromPd = error instanceof RpcStatusError || error instanceof PdUnavailableError
  return signal?.aborted && isFromPd ? signal.reason : error
}

async function createTelemetry(parts: Parts, base: BaseContext & { clock: Clock }, processMetrics: boolean) {
  let isIgnored = processMetrics
  const context = {
    ...base,
    get processMetrics() {
      isIgnored = false
      return processMetrics
    },
  }
  const telemetry = await createPart(parts, 'telemetry', context, () =>
    prometheusTelemetry({ clock: base.clock }, { processMetrics: context.processMetrics }),
  )
  if (!isIgnored) return telemetry
  throw new CompositionError(
    'part telemetry',
    'it ignores processMetrics: read it in the factory, or call createDefault',
  )
}

/** Runs the `setup` of every module. */
export function setUpModules(
  runtime: NodeRuntime,
  node: Pick<ModuleContext, 'dataDir' | 'hasStore' | 'isEmbedded'>,
): Promise<void> {
  const { context, pd, token, closing } = runtime
  const config = context.config.current
  const { security } = clientTlsOptions(config)
  return runtime.modules.setUp({
    ...(context as Pick<ModuleContext, keyof NodeContext>),
    ...node,
    closing,
    pdHttp: createPdHttpClient(runtime),
    pdRecords: () => pd.records,
    pdLeader: () => pd.leader?.(),
    auth: {
      tls: security,
      token: () => token.current(),
      isRequired: (port) => !portAccessPolicy(config, port).allowsAnonymous,
      async createSession(presented) {
        const valid = await token.find((candidate) => constantTimeEqual(presented, candidate))
        return valid && sessionCookie(valid, context.clock.unixMs(), isTlsEnabled(config))
      },
    },
  })
}

/** A client for the HTTP API of the node's PD, whether that is embedded or external. */
export function createPdHttpClient({ context, pd }: NodeRuntime): PdHttpClient {
  const config = context.config.current
  return config['pd.endpoints'].length > 0
    ? new PdHttpClient({ endpoints: config['pd.endpoints'], security: clientTlsOptions(config).security })
    : new PdHttpClient({ endpoints: ['the embedded PD'] }, (request) => callEmbeddedPd(pd, request))
}

/** Calls the HTTP API of the PD in this process without a socket. */
async function callEmbeddedPd(
  { http }: PdAccess,
  { method, path: target, body, signal }: Parameters<HttpTransport>[0],
): ReturnType<HttpTransport> {
  if (http === undefined) throw new Error('cannot call the PD HTTP API: no embedded PD is running on this node')
  const { pathname: path, searchParams: query, search } = new URL(target, 'http://node')
  const json = body === undefined ? '' : JSON.stringify(body)
  const response = await http({ method, path, query, search, body: json, ...(signal && { signal }) })
  if (response === undefined) return { status: 404, text: 'no such path\n' }
  const text = typeof response.body === 'string' ? response.body : new TextDecoder().decode(response.body)
  return { status: response.status, text }
}
