import { type MoveState, v1 as plainV1, v2 } from '@stratakv/api-v2'
import type { ClientOptions, TikvClient } from '@stratakv/client'
import { type ApiVersionName, type ClusterRecords, KiB, type StoreId } from '@stratakv/core'
import type { RaftStore } from '@stratakv/raftstore'
import type { Storage } from '@stratakv/storage'
import type { Logger } from '../log/logger.ts'
import { ApiMove, type ApiMoveDeps } from './api-move.ts'
import { MoveFollower } from './move-follower.ts'
import { ownRequestOf } from './own-request.ts'
import { formerVersion } from './present-version.ts'
import type { RawAccess } from './raw-access.ts'

export interface OpenApiMoveDeps extends Pick<ApiMoveDeps, 'kv' | 'clock' | 'checksum' | 'placementDriver' | 'split'> {
  readonly storage: Storage
  readonly raftStore: RaftStore
  readonly storeId: StoreId
  readonly records: ClusterRecords
  readonly logger: Logger
  /** Makes a client that reaches this store without a socket, and the others by their addresses. */
  readonly makeClient: (options: ClientOptions) => { get(): Pick<TikvClient, 'raw'>; close(): Promise<void> }
}

/** A copy batch of this size is one write to the Raft log. */
const maxCopyBatchBytes = KiB(256)

/** A store's part in the move from API V1 to API V2, as the rest of the node sees it. */
export interface OpenApiMove extends RawAccess {
  /** True when the cluster has API V2, whatever the configuration says. */
  readonly isCommitted: boolean
  /** True when the cluster has API V2, and nothing of its former data is left. */
  readonly isFinished: boolean
  /** True while copies in the form of API V2 lie among the data of API V1. Nobody may take them for such data. */
  readonly hasCopies: boolean
  /** True from the start of a migration until its commit or rollback. */
  readonly isMigrating: boolean
  /** The API version that clients in this process should use now. They change over by themselves, as soon as API V2 is served. */
  readonly clientVersion: ApiVersionName
  /** Asks the placement driver how far the move is. Raw requests must not be served before this has resolved. */
  start(): Promise<void>
  close(): Promise<void>
}

const logLines: Readonly<Record<MoveState['phase'], string>> = {
  none: 'the cluster has API V1',
  preparing: 'the cluster prepares its move to API V2',
  copying: 'the cluster serves clients of API V1 and V2, and copies its raw keys',
  stopping: 'raw requests wait until the move to API V2 is committed',
  committed: 'the cluster has API V2: set storage.api-version to 2 in the configuration file of this store',
  finished: 'the cluster has moved to API V2: storage.api-version must be 2 in the configuration file of this store',
  returning: 'the move to API V2 is taken back',
}

export function openApiMove(deps: OpenApiMoveDeps): OpenApiMove {
  const { clock, placementDriver, storage, raftStore, storeId, records, logger } = deps
  const isMoved = storage.apiVersion.name === 'V2'
  const v1 = formerVersion(storage.apiVersion)
  const move = new ApiMove({
    ...deps,
    v1,
    rawV1: isMoved ? storage.rawIn(v1) : storage.raw,
    // The place of a copy is longer than the key, so the usual limit would refuse the longest keys.
    rawStored: storage.rawIn(plainV1(), Number.POSITIVE_INFINITY),
    rawV2: isMoved ? storage.raw : storage.rawIn(v2()),
    startAbove: (timestamp) => storage.rawWritesInFlight.startAbove(timestamp),
    awaitWritesInFlight: () => storage.awaitWritesInFlight(),
    regionById: (id) => raftStore.view(id)?.region,
    ledRegions: () =>
      raftStore
        .views()
        .filter(({ isLeader }) => isLeader)
        .map(({ region }) => region),
    observe: (observer) => raftStore.observe(observer),
    makeClient(requestSource) {
      const client = deps.makeClient({ requestSource, raw: { maxBatchBytes: maxCopyBatchBytes } })
      return { raw: client.get().raw, close: () => client.close() }
    },
  })
  let failed = ''
  const follower = new MoveFollower({
    clock,
    records,
    placementDriver,
    storeId,
    store: move,
    onState({ phase, step, note }) {
      logger.info(logLines[phase], { step, ...(note && { note }) })
    },
    onError(error) {
      // The same failure comes again with each try.
      const text = String(error)
      if (text !== failed) logger.warn('the move to API V2 is held up', { error: text })
      failed = text
    },
  })
  return {
    requests: move.requests,
    get isCommitted() {
      return follower.state.phase === 'committed' || follower.state.phase === 'finished'
    },
    get isFinished() {
      return follower.state.phase === 'finished'
    },
    get hasCopies() {
      return follower.state.phase !== 'none'
    },
    get isMigrating() {
      const { phase } = follower.state
      return phase === 'preparing' || phase === 'copying' || phase === 'stopping'
    },
    get clientVersion() {
      const { phase } = follower.state
      const isV2Served = phase === 'copying' || phase === 'stopping' || phase === 'committed' || phase === 'finished'
      return isV2Served ? 'V2' : v1.name
    },
    called(context, peer) {
      if (context?.apiVersion !== 2 && ownRequestOf(context?.requestSource) === undefined) move.callers.called(peer)
    },
    start: () => follower.start(),
    async close() {
      // The end of the clients ends the work that the follower waits for.
      await Promise.all([follower.close(), move.close()])
    },
  }
}
