import { migrationStateName, parseMigrationState, v2 } from '@stratakv/api-v2'
import { CompositionError, defineModule, type Module } from '@stratakv/server'
import { checkRangeDeletion, gcApiVersion, migrationAwareVersion } from './effective-version.ts'
import { announceModule } from './migration-records.ts'
import { type ApiMigrationHandle, openApiMigration } from './open-api-migration.ts'

/**
 * The module `api-migration` lets a store take part in an online migration from API V1 to API V2. Every store of the
 * cluster needs it before the migration starts. A store without it refuses to open until the migration has ended.
 */
export function apiMigration(): Module<void> {
  return defineModule({
    name: 'api-migration',
    setup(node) {
      /** Stays `undefined` if the store uses API V2 and has no migration to finish. */
      let migration: ApiMigrationHandle | undefined
      node.intercept({
        keyFormat: (next) => ({
          requests: migrationAwareVersion(next.requests, () => migration),
          get committed() {
            return migration?.isCommitted ? v2() : next.committed
          },
          get gc() {
            return gcApiVersion(next.gc, migration)
          },
          get clients() {
            return migration?.clientVersion ?? next.clients
          },
          get isMixed() {
            return migration?.hasCopies ?? next.isMixed
          },
        }),
        raw: (next) => migration?.requests ?? next,
        command(next, { path }) {
          if (migration === undefined || !path.startsWith('/tikvpb.Tikv/Raw')) return next
          return (request, call) => {
            migration?.recordCall(request.context, call.peer)
            return next(request, call)
          }
        },
        destroyRange: (next) => async (cf, start, end) => {
          if (migration?.isMigrating) checkRangeDeletion({ start, end })
          return next(cf, start, end)
        },
      })
      node.beforeStart(async (store) => {
        const { records } = store
        if (records === undefined)
          throw new CompositionError('module api-migration', 'it requires `records` from the placementDriver part')
        await announceModule(records, store.storeId, store.startTimestamp)
        if (store.apiVersion.name === 'V2') {
          const [record] = await records.read(migrationStateName)
          if (record === undefined || parseMigrationState(record.text).phase !== 'committed') return
        }
        const opened = openApiMigration(store, { records, clock: store.clock, logger: node.logger })
        migration = opened
        node.defer(() => opened.close())
        await opened.start()
      })
    },
  })
}
