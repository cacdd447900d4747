import { type MigrationState, v1 as plainV1, v2 } from '@stratakv/api-v2'
import { type ApiVersionName, type Clock, type ClusterRecords, KiB, type Logger } from '@stratakv/core'
import type { Store } from '@stratakv/server'
import type { RawRequestHandler, RequestContext } from '@stratakv/storage'
import { ApiMigration } from './api-migration.ts'
import { sourceApiVersion } from './effective-version.ts'
import { parseInternalRequest } from './internal-request.ts'
import { MigrationRunner } from './migration-runner.ts'

export interface OpenApiMigrationDeps {
  readonly clock: Clock
  readonly records: ClusterRecords
  readonly logger: Logger
}

/** Maximum size of a batch of copied keys. Each batch becomes one Raft log entry. */
const maxCopyBatchBytes = KiB(256)

/** The interface through which the rest of the node uses the API V1 to V2 migration. */
export interface ApiMigrationHandle {
  /** Serves all raw requests of clients and other stores. */
  readonly requests: RawRequestHandler
  /**
   * Records the sender of a raw request if it is an API V1 client.
   * @param clientAddress `host:port`, or `in-process`
   */
  recordCall(context: Pick<RequestContext, 'apiVersion' | 'requestSource'> | undefined, clientAddress: string): void
  /** True once the cluster uses API V2, regardless of the config. */
  readonly isCommitted: boolean
  /** True once the cluster uses API V2 and all API V1 data is deleted. */
  readonly isFinished: boolean
  /**
   * True while API V2 copies may be stored among the API V1 data. The copies must not be interpreted as API V1 data.
   */
  readonly hasCopies: boolean
  /** True from the start of a migration until its commit or rollback. */
  readonly isMigrating: boolean
  /** The API version that in-process clients should use. They switch automatically as soon as API V2 is served. */
  readonly clientVersion: ApiVersionName
  /** Loads the migration state from PD. Raw requests must not be served before this resolves. */
  start(): Promise<void>
  close(): Promise<void>
}

const phaseLogMessages: Readonly<Record<MigrationState['phase'], string>> = {
  none: 'the cluster uses API V1',
  preparing: 'preparing the migration to API V2',
  copying: 'migration to API V2: copying raw keys, serving both API V1 and V2 clients',
  stopping: 'migration to API V2: blocking raw requests until the commit',
  committed: 'migration to API V2 committed: if the config of this store sets storage.api-version, change it to 2',
  finished: 'migration to API V2 finished: if the config of this store sets storage.api-version, it must be 2',
  returning: 'rolling back the migration to API V2',
}

export function openApiMigration(store: Store, { clock, records, logger }: OpenApiMigrationDeps): ApiMigrationHandle {
  const { kv, checksum, placementDriver, storage, raftStore, storeId, split } = store
  const isConfiguredForV2 = storage.apiVersion.name === 'V2'
  const v1 = sourceApiVersion(storage.apiVersion)
  const migration = new ApiMigration({
    ...{ kv, clock, checksum, placementDriver, split },
    v1,
    rawV1: isConfiguredForV2 ? storage.rawStoreFor(v1) : storage.raw,
    // No key size limit: a copy's key is longer than the original key, so the usual limit would reject the copies of
    // the longest keys.
    rawUnencoded: storage.rawStoreFor(plainV1(), Number.POSITIVE_INFINITY),
    rawV2: isConfiguredForV2 ? storage.raw : storage.rawStoreFor(v2()),
    advanceTimestampFloor: (timestamp) => storage.rawWritesInFlight.advanceMinTs(timestamp),
    awaitWritesInFlight: () => storage.awaitWritesInFlight(),
    regionById: (id) => raftStore.view(id)?.region,
    leaderRegions: () => store.leaderRegions,
    registerObserver: (observer) => raftStore.observe(observer),
    createClient: (requestSource) => store.createClient({ requestSource, raw: { maxBatchBytes: maxCopyBatchBytes } }),
  })
  let lastError = ''
  const runner = new MigrationRunner({
    clock,
    records,
    placementDriver,
    storeId,
    store: migration,
    onState({ phase, step, note }) {
      logger.info(phaseLogMessages[phase], { step, ...(note && { note }) })
      if (phase !== 'committed' && phase !== 'finished') return
      // Otherwise only PD would know of the migration until the next start, and PD can be lost.
      store.recordApiVersion('V2').catch((error) => logger.warn('failed to record the API version', { error }))
    },
    onError(error) {
      // Retries repeat the same error, so it is logged once.
      const text = String(error)
      if (text !== lastError) logger.warn('migration to API V2 failed to make progress; retrying', { error: text })
      lastError = text
    },
  })
  return {
    requests: migration.requests,
    get isCommitted() {
      return runner.state.phase === 'committed' || runner.state.phase === 'finished'
    },
    get isFinished() {
      return runner.state.phase === 'finished'
    },
    get hasCopies() {
      return runner.state.phase !== 'none'
    },
    get isMigrating() {
      const { phase } = runner.state
      return phase === 'preparing' || phase === 'copying' || phase === 'stopping'
    },
    get clientVersion() {
      const { phase } = runner.state
      const isV2Served = phase === 'copying' || phase === 'stopping' || phase === 'committed' || phase === 'finished'
      return isV2Served ? 'V2' : v1.name
    },
    recordCall(context, clientAddress) {
      if (context?.apiVersion !== 2 && parseInternalRequest(context?.requestSource) === undefined)
        migration.v1Clients.recordCall(clientAddress)
    },
    start: () => runner.start(),
    async close() {
      // Closing the clients aborts the work that the runner is waiting for.
      await Promise.all([runner.close(), migration.close()])
    },
  }
}
