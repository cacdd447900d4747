import type { ClientKeyspace } from '@stratakv/client'
import type { KeyRange } from '@stratakv/core'
import type { PdErrorLog } from '@stratakv/grpc'
import type { DiskSpaceGuard, RaftKv, RaftStore } from '@stratakv/raftstore'
import type { Storage, StoreGeneration } from '@stratakv/storage'
import type { DecideTxn, SlowCommandLog } from '@stratakv/tikv-service'
import type { LockManager } from '@stratakv/tikv-service/lock-manager'
import type { EmbeddedClientApi, Store } from './store.ts'

/** What the store of an embedded database knows about it. */
export interface EmbeddedState {
  /** Returns PD's time in Unix ms, without the disk write that a timestamp may need. */
  unixMs(): number
  /** Returns the time that PD had reached under the previous owner, if that was read-only. */
  previousStaleTimeMs(): number | undefined
  /** Returns the number of writes that this node has applied. */
  writeCount(): number
  /** True if the application has chosen the value of a config key. */
  isSet(key: string): boolean
}

/** A store with the components whose types belong to internal packages. */
export interface InternalStore extends Store {
  /** The low-level storage API beneath `client`. It does not retry, and the caller specifies the region. */
  readonly storage: Storage
  /** Like `kv`, without interceptors and with access to the Raft state. */
  readonly raftKv: RaftKv
  readonly raftStore: RaftStore
  readonly diskSpaceGuard: DiskSpaceGuard
  /** `undefined` if a part has replaced the waiter manager. */
  readonly lockManager: LockManager | undefined
  readonly slowCommands: SlowCommandLog
  /** Shows backups that the data directory was replaced with an earlier copy. `undefined` if `records` is. */
  readonly generation: Pick<StoreGeneration, 'advance'> | undefined
  /** Logs failed PD requests, once per outage. */
  readonly pdLog: PdErrorLog
  /** `undefined` unless the node is an embedded database. */
  readonly embedded: EmbeddedState | undefined
  /** See `ModuleContext.disableExtensions`. */
  readonly hasExtensions: boolean
  readonly decideTxn: DecideTxn
  /** True if a change feed is subscribed to any key in `range`. */
  isWatched(range: KeyRange): boolean
  /** Like `keyspace`, but asks PD only the first time. @throws also InvalidArgumentError if the name has another ID */
  keyspaceById(keyspace: ClientKeyspace): Promise<EmbeddedClientApi>
}

/** Every store is created by `openStore`, and so has these components. */
export function internalsOf(store: Store): InternalStore {
  return store as InternalStore
}
