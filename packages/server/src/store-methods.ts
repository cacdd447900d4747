import { checkArgument, is, type MethodBinding } from '@stratakv/core'
import type { UnexpectedErrorHandler } from '@stratakv/grpc'
import { type ComposedNode, validComposedNode } from './composed-node.ts'
import { tikvService } from './service/tikv-service.ts'

/**
 * The methods that clients call on a store: `tikvpb.Tikv` and `cdcpb.ChangeData`. Use them to serve a node over a transport of your own.
 * `serveNode` serves the same methods over sockets. `onUnexpectedError` receives errors that are bugs, with the path of the call.
 *
 * @example
 * servers.serve('store-1:20160', storeMethods(node, (path, error) => console.error(path, error)))
 */
export function storeMethods(node: ComposedNode, onUnexpectedError: UnexpectedErrorHandler): readonly MethodBinding[] {
  checkArgument('node', node, validComposedNode)
  checkArgument('onUnexpectedError', onUnexpectedError, is.function)
  return [
    ...tikvService({ node, rpcFaultInjector: undefined, onUnexpectedError }),
    ...node.resolvedTs.methods,
    ...node.changeData.methods,
  ]
}
