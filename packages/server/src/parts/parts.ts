import type {
  ApiVersion,
  Checksum,
  Clock,
  ClusterId,
  ClusterRecords,
  Compressor,
  DiskSpace,
  FileSystem,
  FlowControlFactors,
  KvEngine,
  LoopDelayMonitor,
  MaybePromise,
  MemoryLockTable,
  MethodBinding,
  PlacementDriver,
  PrometheusTelemetry,
  RaftLogEngine,
  Random,
  Rpc,
  StoreId,
  Transport,
  WaiterManager,
  WriteAdmission,
} from '@stratakv/core'
import { type Check, checkArgument, errorMessage, is } from '@stratakv/core/internal'
import { CompositionError, runComponent } from '../config/composition-error.ts'
import type { NodeContext } from '../contracts/module.ts'
import { watchDefaultKeys } from './default-keys.ts'

/**
 * Creates a part. To replace the default, return another implementation. To wrap it, call `createDefault`, which
 * returns the same instance on every call. The node releases the default even if the factory throws.
 *
 * A replacement takes over the config keys of the default, such as `raft-engine.*` for `raftLog`. If one of them is set
 * and the factory does not read it from `context.config.current`, `open` throws CompositionError.
 */
export type PartFactory<Part, Context = NodeContext> = (
  context: Context & { createDefault(): Promise<Part> },
) => MaybePromise<Part>

/** The context of a part that keeps files. */
export interface DirectoryContext extends NodeContext {
  /**
   * An existing directory inside the data directory, reserved for this part. Reading the property throws
   * CompositionError with `storage.engine = "memory"`.
   */
  readonly directory: string
}

/** The context of the parts that are created first, and from which the others are built. */
export type BaseContext = Pick<NodeContext, 'config' | 'logger' | 'defer'>

/** How a store uses the event loop. */
export interface EventLoop {
  /** Runs the store's next poll round asynchronously. The longer it waits, the more requests share one round. */
  schedule(poll: () => void): void
  /** Creates the monitor of the event loop delay that store heartbeats report. If omitted, it is not measured. */
  monitorDelay?(): LoopDelayMonitor
}

/**
 * Factories for the replaceable parts of a node. An omitted part has its default. The node closes the engine, the Raft
 * log and the transport. The factory of any other part registers its cleanup with `context.defer`.
 */
export interface Parts {
  /**
   * Holds the data. Default: the engine that `storage.engine` names. It must be durable, or non-durable if
   * `storage.engine` is `memory`.
   */
  readonly engine?: PartFactory<KvEngine, DirectoryContext>
  /** Holds the Raft logs, and must be durable if the engine is. Default: Raft Engine. */
  readonly raftLog?: PartFactory<RaftLogEngine, DirectoryContext & { checksum?: Checksum; compressor?: Compressor }>
  /**
   * File I/O for the Raft log, snapshots, PD and modules. Default: the backend that `storage.io-backend` names. The
   * default engine does its own I/O, and must see the same paths.
   */
  readonly fileSystem?: PartFactory<FileSystem, Omit<NodeContext, 'fileSystem'>>
  /** Checksums of snapshots, the Raft log and RawChecksum. Default: WebAssembly. */
  readonly checksum?: PartFactory<Checksum>
  /** LZ4 compression of the Raft log. Default: WebAssembly. */
  readonly compressor?: PartFactory<Compressor>
  /**
   * Admits or delays writes. `signals` is the engine's `flowControlFactors`, which reports its backlog, and
   * `apiVersion` is the format of the keys. Default: throttling on the signals, or no limit if the engine has none.
   */
  readonly flowControl?: PartFactory<
    WriteAdmission,
    NodeContext & { signals: FlowControlFactors | undefined; apiVersion: ApiVersion }
  >
  /** Holds in-memory pessimistic locks. Default: the table of `@stratakv/pessimistic-lock`. */
  readonly lockTable?: PartFactory<MemoryLockTable>
  /** Default: transactions wait for each other's locks. With `noopWaiterManager()`, a request for a locked key fails. */
  readonly waiterManager?: PartFactory<WaiterManager>
  /** The format of keys and values. Default: the one that `storage.api-version` and `storage.enable-ttl` select. */
  readonly apiVersion?: PartFactory<ApiVersion>
  /**
   * Carries Raft messages and snapshots between stores. Default: gRPC. If the transport has `methods`, the store's port
   * serves them.
   */
  readonly transport?: PartFactory<
    Transport & { readonly methods?: readonly MethodBinding[] },
    NodeContext & { clusterId: ClusterId; storeId: StoreId; placementDriver: PlacementDriver; rpc: Rpc }
  >
  /**
   * The store's access to PD. Default: the embedded PD, or a client for `pd.endpoints`. If the factory does not call
   * `createDefault`, the node runs no PD and opens no PD port. Incremental backups and the cluster token need `records`.
   */
  readonly placementDriver?: PartFactory<PlacementDriver & { readonly records?: ClusterRecords }>
  /** The client for calls to PD and to other stores. Default: gRPC, with the TLS settings of `security.*`. */
  readonly rpc?: PartFactory<Rpc>
  /**
   * Serves the store's gRPC methods when `serve` is called, and returns the `host:port` at which `rpc` reaches them.
   * Default: a socket at `server.addr`.
   */
  readonly listener?: PartFactory<{ readonly address: string }, NodeContext & { methods: readonly MethodBinding[] }>
  /** Measures the engine's disk. Default: the data directory's disk, or the memory engine's budget. */
  readonly diskSpace?: PartFactory<() => Promise<DiskSpace>>
  /** Default: `setImmediate`, so that all requests of one event loop iteration share one log write. */
  readonly eventLoop?: PartFactory<EventLoop>
  /** Default: the system clock. */
  readonly clock?: PartFactory<Clock, BaseContext>
  /** Default: the system RNG. Tokens always come from the system RNG. */
  readonly random?: PartFactory<Random, BaseContext>
  /**
   * Receives metrics. Default: they are kept for the status server's `/metrics`. If the node has the option
   * `processMetrics`, as in the `stratakv` command, a replacement must read it from the context.
   */
  readonly telemetry?: PartFactory<PrometheusTelemetry, BaseContext & { clock: Clock; processMetrics: boolean }>
}

/** Run-time checks of what each factory returns. */
const partChecks: { readonly [Name in keyof Parts]-?: Check } = {
  engine: is.kvEngine,
  raftLog: is.raftLogEngine,
  fileSystem: is.fileSystem,
  checksum: is.implementing('Checksum', 'crc32', 'crc32c', 'crc64'),
  compressor: is.implementing('Compressor', 'compress', 'decompress'),
  flowControl: is.implementing('WriteAdmission', 'admit', 'charge', 'refund'),
  lockTable: is.implementing('MemoryLockTable', 'forRegion', 'removeRange', 'locks'),
  waiterManager: is.implementing('WaiterManager', 'wait', 'release'),
  apiVersion: (value) =>
    is.implementing('ApiVersion', 'checkKeys', 'encodeRawKey')(value) ??
    is.having({ hasKeyspaces: is.boolean, hasTransactions: is.boolean, hasTtl: is.boolean })(value),
  transport: is.implementing('Transport', 'send', 'close'),
  placementDriver: is.placementDriver,
  rpc: is.rpc,
  listener: is.having({ address: is.nonEmptyString }),
  diskSpace: is.function,
  eventLoop: is.implementing('EventLoop', 'schedule'),
  clock: is.clock,
  random: is.random,
  telemetry: is.implementing('PrometheusTelemetry', 'counter', 'gauge', 'histogram', 'exposition'),
}

const factoriesCheck = is.options<Record<string, unknown>>(
  Object.fromEntries(Object.keys(partChecks).map((name) => [name, is.function])),
)

/** The methods of a class instance would be lost when `parts` is copied. */
export const partsCheck: Check = (value) => factoriesCheck(value) ?? is.optional(is.plainObject)(value)

/** The parts that a node in this process is going to close. */
const partsInUse = new WeakSet<object>()

const closedByNode: ReadonlySet<keyof Parts> = new Set(['engine', 'raftLog', 'transport'])

type PartOf<Name extends keyof Parts> = Awaited<ReturnType<NonNullable<Parts[Name]>>>
type ContextOf<Name extends keyof Parts> = Omit<Parameters<NonNullable<Parts[Name]>>[0], 'createDefault'>

/** Calls a part that has been created, and attributes any error to it. @throws CompositionError */
export async function blamePart<T>(name: string, call: () => MaybePromise<T>): Promise<T> {
  try {
    return await call()
  } catch (cause) {
    throw new CompositionError(`part ${name}`, errorMessage(cause), { cause })
  }
}

const diskSpaceCheck = is.having<DiskSpace>({ capacityBytes: is.nonNegative, availableBytes: is.nonNegative })

/** Wraps a custom `diskSpace` part, so that its errors and invalid results name it. */
export function checkedDiskSpace(measure: () => Promise<DiskSpace>): () => Promise<DiskSpace> {
  return () =>
    blamePart('diskSpace', async () => {
      const space = await measure()
      checkArgument('result', space, diskSpaceCheck)
      return space
    })
}

/** Creates one part with the user's factory, or else with `createDefault`. @throws InvalidArgumentError, CompositionError */
export async function createPart<Name extends keyof Parts>(
  parts: Parts,
  name: Name,
  context: ContextOf<Name> & Pick<NodeContext, 'config' | 'defer'>,
  createDefault: () => MaybePromise<PartOf<Name>>,
): Promise<PartOf<Name>> {
  const owned = new Set<unknown>()
  const registerCleanup = (part: PartOf<Name>) => {
    if (!closedByNode.has(name) || owned.has(part)) return part
    const closable: { close?(): unknown } = Object(part)
    if (partsInUse.has(closable))
      throw new CompositionError(`part ${name}`, 'another node uses this object: create one for each node')
    partsInUse.add(closable)
    owned.add(part)
    context.defer(() => partsInUse.delete(closable))
    context.defer(() => closable.close?.())
    return part
  }

  let defaultPart: Promise<PartOf<Name>> | undefined
  const createDefaultOnce = () => {
    defaultPart ??= Promise.resolve().then(createDefault).then(registerCleanup) as Promise<PartOf<Name>>
    return defaultPart as Promise<PartOf<Name>>
  }

  const factory = parts[name] as ((context: unknown) => MaybePromise<PartOf<Name>>) | undefined
  if (factory === undefined) return createDefaultOnce()
  // The context is not spread, because that would evaluate its `directory` getter.
  const keys = watchDefaultKeys(name, context.config)
  const withDefault = Object.defineProperties(
    { createDefault: createDefaultOnce },
    { ...Object.getOwnPropertyDescriptors(context), config: { value: keys.config, enumerable: true } },
  )

  try {
    const part = registerCleanup(await runComponent(`part ${name}`, () => factory(withDefault)))
    checkArgument(`parts.${name}()`, part, partChecks[name])
    keys.finish({ usesDefault: defaultPart !== undefined })
    return part
  } finally {
    // If the factory did not await `createDefault`, the default's cleanup must still be registered before disposal.
    await defaultPart?.catch(() => {})
  }
}
