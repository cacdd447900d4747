import { healthService } from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { RequestForwarder, type TikvServiceDeps, tikvService } from '@stratakv/tikv-service'
import { clientTlsOptions } from '../config/security.ts'
import type { InternalStore } from '../contracts/internal-store.ts'
import type { Store } from '../contracts/store.ts'
import { createUnexpectedErrorLogger } from '../runtime/ports.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'
import { serveCustomCommands } from './custom-commands.ts'

/** The gRPC methods that clients call, with the modules' services and interceptors. */
export function clientMethods(runtime: NodeRuntime, store: InternalStore, { isInProcess }: { isInProcess: boolean }) {
  const { context, modules } = runtime
  const { commands, customCommands } = modules
  const forwarder = isInProcess ? undefined : createForwarder(runtime, store)

  const deps: TikvServiceDeps = {
    ...context,
    clusterId: store.clusterId,
    storage: store.storage,
    slowCommands: store.slowCommands,
    forwarder,
    decideTxn: store.hasExtensions ? store.decideTxn : undefined,
    optionalCommands: {
      ...commands,
      ...(customCommands.size > 0 && {
        rawCoprocessor: serveCustomCommands(store, customCommands, commands.rawCoprocessor),
      }),
    },
    intercept: (next, name) => modules.interceptCommand(['command', name], next, name),
    interceptPort: isInProcess ? undefined : (next, name) => modules.interceptCommand(['portCommand'], next, name),
    onUnexpectedError: createUnexpectedErrorLogger(context.logger),
    recordQuery: (regionId, kind) => store.raftKv.recordQuery(regionId, kind),
    readIndex: (kvContext, read) => store.raftKv.readIndex(kvContext, read),
    async splitRegion(kvContext, keys) {
      const snapshot = await store.kv.snapshot(kvContext)
      snapshot.release()
      return store.split(snapshot.region, keys)
    },
  }

  const maxBatchInFlight = context.config.current['server.batch-in-flight-max']
  const commandMethods = tikvService(deps, { maxBatchInFlight, isInProcess })
  const otherMethods = [...healthService(), ...(store.lockManager?.methods ?? [])]
  if (!isInProcess) modules.claimMethods('the store', [...commandMethods, ...otherMethods])

  const forwarded = [...otherMethods, ...modules.methods].map((method) => forwarder?.wrap(method) ?? method)
  return [...commandMethods, ...forwarded].map((method) => modules.intercept('storeMethod', method))
}

function createForwarder({ context, parts, stack, rpc }: NodeRuntime, { placementDriver }: Store): RequestForwarder {
  const ownRpc = parts.rpc === undefined ? stack.use(grpcRpc(context, clientTlsOptions(context.config.current))) : rpc
  return new RequestForwarder({ ...context, placementDriver, rpc: ownRpc })
}
