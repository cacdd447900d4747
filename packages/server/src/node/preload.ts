import { loadTryLock } from '@stratakv/file-io/internal'
import { findRocksdbFailure } from '../parts/default-engine.ts'
import { preloadNativeBackend } from '../parts/node-file-system.ts'

/**
 * Loads the code that a node in `directory` would otherwise load when it restarts, or first serves a socket. Node remembers
 * an import that has failed, so a process that then had no file descriptors to spare could never run a node again.
 *
 * It never rejects. A node that needs what cannot be loaded reports that.
 *
 * @param engine the value of `storage.engine`, or `undefined` if it is not known
 */
export async function preloadNode(directory: string, engine: unknown): Promise<void> {
  await Promise.allSettled([
    import('../parts/open-raft-log.ts'),
    import('@stratakv/raft-engine/internal'),
    import('@stratakv/pd-server/service'),
    preloadNativeBackend(),
    Promise.resolve(directory).then(loadTryLock),
    engine === 'rocksdb' && findRocksdbFailure(directory),
    engine === 'sqlite' && import('@stratakv/sqlite-engine'),
    engine === 'sqlite' && import('@stratakv/sqlite-engine/internal').then(({ loadSqlite }) => loadSqlite()),
  ])
}
