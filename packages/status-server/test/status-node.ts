import { type ConfigInput, defaultModules, type StorageNodeOptions } from '@stratakv/server'
import { statusServer } from '@stratakv/status-server'
import { type ServedTestNode, serveTestNode } from '../../server/test/support/test-node.ts'

/** Like `serveTestNode`, with a status server on any free port. `options.modules` start after the status server. */
export function serveStatusNode(
  config: ConfigInput = {},
  options: Omit<StorageNodeOptions, 'config'> = {},
): Promise<ServedTestNode> {
  const modules = [...defaultModules(), statusServer(), ...(options.modules ?? [])]
  return serveTestNode({ 'server.status-addr': '127.0.0.1:0', ...config }, { ...options, modules })
}
