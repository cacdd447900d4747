import { once } from 'node:events'
import { connect } from 'node:net'
import type { PlacementDriver } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { isLoopback, parseAddress } from '@stratakv/server/internal'
import type { SilentStore } from './region-probe.ts'

const timeoutMs = 5000

/** Connects to the advertised status address of every store. It sends no request, so it needs no credentials. */
export async function findSilentStatusPorts(
  placementDriver: Pick<PlacementDriver, 'isBootstrapped' | 'stores'>,
): Promise<SilentStore[]> {
  if (!(await placementDriver.isBootstrapped())) return []
  const stores = await placementDriver.stores({ includeTombstones: false })
  const probes = stores.map(async ({ id, address, statusAddress }) => {
    const target = parseAddress(statusAddress)
    // A store that is still starting may not know its port yet.
    if (target === undefined || target.port === 0) return []
    const isLocalToStore = isLoopback(statusAddress) || target.host === '0.0.0.0' || target.host === '::'
    if (isLocalToStore && !isLoopback(address)) return []

    const socket = connect(target)
    const signal = AbortSignal.timeout(timeoutMs)
    try {
      await once(socket, 'connect', { signal })
      return []
    } catch (error) {
      const reason = signal.aborted ? `no response within ${timeoutMs} ms` : errorMessage(error)
      return [{ id, address: statusAddress, reason }]
    } finally {
      socket.destroy()
    }
  })
  return (await Promise.all(probes)).flat()
}
