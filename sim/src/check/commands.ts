import { internalsOf } from '@stratakv/server/internal'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'

/**
 * Describes the first store that still has pending write commands, or returns `undefined`. Client timeouts would
 * otherwise mask a command that never finishes and holds its latches forever.
 */
export async function findStuckCommands(cluster: SimulatedCluster): Promise<string | undefined> {
  for (const { host, running } of cluster.machines) {
    const bytes = running ? internalsOf(running.node.store).storage.pendingWriteBytes() : 0
    if (bytes > 0) return `${host} has ${bytes} bytes of unfinished write commands`
  }
  return undefined
}
