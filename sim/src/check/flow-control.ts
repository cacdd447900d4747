import { noLimits } from '@stratakv/flow-control'
import { internalsOf } from '@stratakv/server/internal'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'

/**
 * Checks that throttling has ended once writes have stopped and all disks are fast. Also checks that flow control has
 * accounted for exactly the bytes written: counting more would throttle clients for writes that never happened. Returns
 * the first problem found.
 */
export async function findFlowControlProblem({ clock, machines }: SimulatedCluster): Promise<string | undefined> {
  await clock.advance(1000)
  for (const { host, running } of machines) {
    const controller = running?.node.store.flowController
    if (running === undefined || controller === undefined) continue
    const writtenBytes = internalsOf(running.node.store).storage.writtenBytes()
    if (controller.writtenBytes !== writtenBytes) {
      return `${host} has written ${writtenBytes} bytes, but flow control has charged ${controller.writtenBytes}`
    }
    if (controller.limits !== noLimits) {
      return `${host} still throttles writes: ${JSON.stringify(controller.actions.at(-1))}`
    }
  }
  return undefined
}
