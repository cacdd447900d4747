import { loadTryLock } from '@stratakv/file-io/internal'
import { findRocksdbFailure } from '../parts/default-engine.ts'
import { lazyImports } from '../parts/lazy-imports.ts'
import { preloadNativeBackend } from '../parts/node-file-system.ts'
import type { Parts } from '../parts/parts.ts'

/**
 * Loads the code that a node in `directory` would otherwise load when it restarts, or first serves a socket. Node remembers
 * an import that has failed, so a process that then had no file descriptors to spare could never run a node again.
 *
 * It never rejects. A node that needs what cannot be loaded reports that.
 *
 * @param engine the value of `storage.engine`, or `undefined` if it is not known
 * @param parts the replaced parts, whose defaults are left out
 */
export async function preloadNode(directory: string, engine: unknown, parts: Parts): Promise<void> {
  await Promise.allSettled([
    lazyImports.fileIo(),
    lazyImports.changeData(),
    engine !== 'sqlite' && lazyImports.applyRate(),
    engine !== 'sqlite' && !parts.flowControl && lazyImports.flowControl(),
    !parts.lockTable && lazyImports.lockTable(),
    !parts.waiterManager && lazyImports.waiterManager(),
    (parts.checksum ?? parts.compressor) && lazyImports.verifyCodecs(),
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
