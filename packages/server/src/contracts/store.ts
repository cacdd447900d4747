import type { ClientOptions, TikvClient } from '@stratakv/client'
import type { PdHttpClient } from '@stratakv/client/pd-http'
import type {
  ApiVersion,
  AppliedWrite,
  Checksum,
  Clock,
  ClusterId,
  ClusterRecords,
  DiskSpace,
  KeyRange,
  Kv,
  KvEngine,
  MaybePromise,
  MemoryLockTable,
  PlacementDriver,
  RangeScan,
  Region,
  RegionObserver,
  Rpc,
  StoreId,
} from '@stratakv/core'
import type { FlowController } from '@stratakv/flow-control'
import type { Context } from '@stratakv/proto/kvrpcpb'
import type { DataChange } from './data-changes.ts'

/** The in-process RawKV and transaction API. After the node has closed, calls fail with ClosedError. */
export type EmbeddedClientApi = Pick<
  TikvClient,
  'raw' | 'txn' | 'begin' | 'snapshot' | 'changes' | 'versions' | 'import' | 'call'
>

/** What `Store.scanRanges` reads. */
export interface RangeScanOptions {
  /** The context of the request that is being served. */
  readonly context: Context | undefined
  /** The read timestamp. */
  readonly version: bigint
  /** Keys as clients send them, within one region. The end is exclusive, and `[key, key + 0x00)` is a point read. */
  readonly ranges: readonly KeyRange[]
  /** Reads the last range first, and each range in descending order. Default: false. */
  readonly reverse?: boolean
  /** The time limit, unless `context` has one. Default: none. */
  readonly timeoutMs?: number
  /** Ends the read at its next pause. */
  readonly signal?: AbortSignal
}

/** The store of a node, as modules and advanced applications see it. The node owns and closes all its components. */
export interface Store {
  readonly clusterId: ClusterId
  readonly storeId: StoreId
  /** The store's start time in Unix seconds, as reported to PD. */
  readonly startTimestamp: number
  /** The node's clock, except that `unixMs` stays within 3 seconds of PD's time. Raw values expire by it. */
  readonly clock: Clock
  /** Regions with a replica on this store. A new replica is included once it has received its first snapshot. */
  readonly regions: readonly Region[]
  /** The regions that this store leads. */
  readonly leaderRegions: readonly Region[]
  /** Disk capacity and free space, refreshed at least once per second. Zero if unknown. */
  readonly diskSpace: DiskSpace
  /** The format of the store's keys and values. */
  readonly apiVersion: ApiVersion
  /** Reads and writes the data of the whole cluster. Do not use it before the store has started. */
  readonly client: EmbeddedClientApi
  /** Like `client`, for a keyspace other than `DEFAULT`. @throws the same errors as `StorageNode.keyspace` */
  keyspace(name: string): Promise<EmbeddedClientApi>
  /**
   * Creates a client that calls this store in-process and other stores over the network. Without `options.keyspace`,
   * it sends API V1 requests and sees the keys of all keyspaces. The caller closes it.
   */
  createClient(options?: ClientOptions): TikvClient
  /** Notifies `observer` of role changes, applied writes, splits and merges. Returns a function that unregisters it. */
  observe(observer: RegionObserver): () => void
  /**
   * Decodes the argument of an observer's `onWrite` into raw writes, commits and range deletions, which the caller owns. It
   * leaves out locks, rollbacks, the GC of old versions, and raw writes to other column families than `default`.
   */
  decodeWrite(write: AppliedWrite): DataChange[]
  /** Splits a region that this store leads at encoded keys, and resolves to the new regions. @throws RegionError */
  split(region: Region, keys: readonly Uint8Array[]): Promise<readonly Region[]>
  /**
   * Reads transactional data for a command of a module, as KvScan would with the same request context. The scan is valid
   * until `consume` settles. Let its errors propagate from the handler: the node turns them into the region errors and
   * locks that clients expect.
   */
  scanRanges<T>(options: RangeScanOptions, consume: (scan: RangeScan) => MaybePromise<T>): Promise<T>
  /** Reads the GC safe point from PD. The store rejects reads below it from then on. */
  gcSafePoint(): Promise<bigint>

  /** Snapshots and replicated writes of regions, after the `kv` interceptors. */
  readonly kv: Kv
  /** The local data. Writing to it directly bypasses Raft and corrupts the store. */
  readonly engine: KvEngine
  readonly checksum: Checksum
  readonly lockTable: MemoryLockTable
  /** `undefined` if the engine reports no compaction backlog, or a part has replaced flow control. */
  readonly flowController: FlowController | undefined
  readonly placementDriver: PlacementDriver
  /** Small key-value records that the stores share through PD. `undefined` if a custom PD does not support them. */
  readonly records: ClusterRecords | undefined
  /** PD's HTTP API. Its calls fail if a custom part has replaced PD. */
  readonly pdHttp: PdHttpClient
  /** Calls other stores. */
  readonly rpc: Rpc
}
