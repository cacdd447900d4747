import { dashboard } from '@stratakv/dashboard'
import type { ConfigInput, Module } from '@stratakv/server'
import type { ServedTestNode } from '../../server/test/support/test-node.ts'
import { serveStatusNode } from '../../status-server/test/status-node.ts'

/** Serves an in-memory node with the status server, the dashboard and `modules`, on any free ports. */
export function serveDashboardNode(config: ConfigInput = {}, ...modules: readonly Module[]): Promise<ServedTestNode> {
  return serveStatusNode(config, { modules: [dashboard(), ...modules] })
}
