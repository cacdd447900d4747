import type { openFlowControl } from './flow-manager.ts'

/** Only the first call waits for the module loader. Later ones need no I/O, which keeps a simulation deterministic. */
function once<T>(load: () => Promise<T>): () => Promise<T> {
  let loaded: Promise<T> | undefined
  return () => (loaded ??= load())
}

/** The code of default parts and modules, which a node that replaces or omits them does not load. */
export const lazyImports = {
  fileIo: once(() => import('@stratakv/file-io')),
  fileIoInternal: once(() => import('@stratakv/file-io/internal')),
  verifyCodecs: once(() => import('@stratakv/raft-engine/internal/verify-codecs')),
  flowControl: once((): Promise<{ openFlowControl: typeof openFlowControl }> => import('./flow-manager.ts')),
  applyRate: once(() => import('@stratakv/flow-control/internal')),
  lockTable: once(() => import('@stratakv/pessimistic-lock')),
  waiterManager: once(() => import('@stratakv/tikv-service/lock-manager')),
  changeData: once(() => import('@stratakv/tikv-service/change-data')),
}
