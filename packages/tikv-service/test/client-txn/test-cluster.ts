import { v1 } from '@stratakv/api-v2'
import {
  type ApiVersion,
  type Clock,
  emptyBytes,
  type MethodBinding,
  MiB,
  noTelemetry,
  type PlacementDriver,
  type Random,
  type Region,
  type Rpc,
  type StoreMeta,
  silentLogger,
  unary,
  unlimitedAdmission,
} from '@stratakv/core'
import { type RpcServer, startRpcServer } from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { createMemoryDisk, createMemoryEngine, InProcessServers, inProcessRpc } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { createDeadlockDetector, createWaiterManager, inProcessDeadlockClient } from '@stratakv/pessimistic-lock'
import { tikvMethods } from '@stratakv/proto'
import type { PrewriteRequest } from '@stratakv/proto/kvrpcpb'
import { defaultStorageOptions, Storage } from '@stratakv/storage'
import { tikvService } from '@stratakv/tikv-service'
import { createReferenceChecksum } from '@stratakv/wasm'

import { SplittingKv } from './splitting-kv.ts'

/** One store in memory, whose regions split and merge on demand. Runs on any clock, and without sockets unless `overGrpc` is set. */
export interface TestCluster {
  readonly placementDriver: PlacementDriver
  readonly storage: Storage
  readonly kv: SplittingKv
  readonly clusterId: bigint
  readonly methods: readonly MethodBinding[]
  /** Opens a connection to the store. */
  connect(): Rpc
  close(): Promise<void>
}

const storeAddress = '127.0.0.1:1'
const storeMeta: Omit<StoreMeta, 'id'> = {
  address: storeAddress,
  peerAddress: '',
  statusAddress: '',
  version: '6.1.0',
  gitHash: '',
  state: 'up',
  labels: [],
  startTimestamp: 0,
  deployPath: '',
}

export interface TestClusterOptions {
  /** False: the store ignores async commit and one-phase commit, and transactions need two phases. */
  readonly allowsAsyncCommit: boolean
  /** True: connections use a socket on this machine. The clock must then be the system's. */
  readonly overGrpc?: boolean
  /** Default: API V1. */
  readonly apiVersion?: ApiVersion
}

export async function openTestCluster(
  deps: { readonly clock: Clock; readonly random: Random },
  { allowsAsyncCommit, overGrpc = false, apiVersion = v1() }: TestClusterOptions,
): Promise<TestCluster> {
  const { clock, random } = deps
  const telemetry = noTelemetry()
  const engine = createMemoryEngine()
  const placementDriver = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry },
    { directory: '/pd', clientUrls: [] },
  )
  const [storeId, regionId, peerId] = [1, 2, 3]
  const region: Region = {
    id: regionId,
    startKey: emptyBytes,
    endKey: emptyBytes,
    epoch: { confVer: 1, version: 1 },
    peers: [{ id: peerId, storeId, role: 'voter' }],
  }
  await placementDriver.allocateIds(peerId)
  await placementDriver.bootstrap({ ...storeMeta, id: storeId }, region)
  const kv = new SplittingKv(placementDriver, { engine, storeId, regions: [region], maxEntryBytes: MiB(8) })
  const detector = createDeadlockDetector({ clock, client: inProcessDeadlockClient([]), telemetry })
  const waiterManager = createWaiterManager({ clock, detector, telemetry })
  const storage = new Storage(
    {
      kv,
      waiterManager,
      placementDriver,
      clock,
      telemetry,
      apiVersion,
      admission: unlimitedAdmission(),
      checksum: createReferenceChecksum(),
      destroyRange: () => Promise.resolve(),
    },
    defaultStorageOptions,
  )
  kv.observe(storage.observer)
  kv.observe(detector.observer)
  kv.onRegionsChanged = () => storage.awaitMaxTsSync()
  await storage.awaitMaxTsSync()
  const clusterId = await placementDriver.clusterId()
  const splitRegion = () => Promise.reject(new Error('regions are split by kv.splitAt here'))
  const readIndex = () => Promise.reject(new Error('regions have no log here'))
  const store = { clusterId, storage, clock, telemetry, logger: silentLogger(), splitRegion, readIndex }
  const unexpected: unknown[] = []
  const onUnexpectedError = (_: string, error: unknown) => unexpected.push(error)
  const served = tikvService({ ...store, onUnexpectedError }, { maxBatchInFlight: 1024 })
  const methods = allowsAsyncCommit ? served : served.map(withoutAsyncCommit)
  const listening = overGrpc ? await listen(methods, clock, onUnexpectedError) : undefined
  if (listening !== undefined) {
    const store = await placementDriver.store(storeId)
    await placementDriver.putStore({ ...store!, address: `127.0.0.1:${listening.port}` })
  }
  const servers = new InProcessServers()
  const server = servers.serve(storeAddress, methods)
  return {
    placementDriver,
    storage,
    kv,
    clusterId,
    methods,
    connect: () => (overGrpc ? grpcRpc({ clock, random }) : inProcessRpc({ clock }, servers)),
    async close() {
      server.close()
      await listening?.close(0)
      waiterManager.close()
      await storage.close()
      detector.close()
      await engine.close()
      await placementDriver.close()
      if (unexpected.length > 0) throw unexpected[0]
    },
  }
}

function listen(
  methods: readonly MethodBinding[],
  clock: Clock,
  onUnexpectedError: (path: string, error: unknown) => void,
): Promise<RpcServer> {
  const limits = { maxReceiveBytes: 64 * 1024 ** 2, maxConcurrentStreams: 1024 }
  return startRpcServer({ clock, methods, onUnexpectedError }, { host: '127.0.0.1', port: 0, ...limits })
}

/**
 * Removes async commit and one-phase commit from prewrites. The responses then have no timestamps, and the client
 * commits in two phases.
 */
function withoutAsyncCommit(binding: MethodBinding): MethodBinding {
  if (binding.style !== 'unary' || binding.method.path !== tikvMethods.kvPrewrite.path) return binding
  return unary(binding.method, (request, call) => {
    const plain = { ...(request as PrewriteRequest), useAsyncCommit: false, secondaries: [], tryOnePc: false }
    return binding.handle(plain, call)
  })
}
