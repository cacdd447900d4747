import type { Logger } from '@stratakv/core'
import { isLoopback } from './addresses.ts'
import { ConfigError } from './config-error.ts'
import type { Config } from './keys.ts'
import { isLocal, isWildcard, localMachineAddresses, type MachineAddresses } from './machine-addresses.ts'

// Another machine that connects to a loopback address reaches itself. So a node may advertise one only while the whole
// cluster is on its machine.

const isUnreachable = (address: string) => isLoopback(address) || isWildcard(address)

/** @throws SERVER_LOOPBACK_ADDRESS if other machines in `embedded-pd.join` could not reach this PD member */
export async function checkMemberAddress(config: Config, machine = localMachineAddresses()): Promise<void> {
  const address = config['embedded-pd.advertise-addr'] || config['embedded-pd.addr']
  const remote = isUnreachable(address) ? await findRemote(config['embedded-pd.join'], machine) : undefined
  if (remote !== undefined)
    throw loopbackError(
      'PD member',
      address,
      remote,
      'embedded-pd.advertise-addr (--advertise-pd-addr) and its entry in --join',
    )
}

/**
 * Checks that the other machines of the cluster, if there are any, can reach this store. Resolves to true if they cannot
 * reach its status port, which must then not be advertised. That is no error, because it is the default.
 *
 * @param peers the addresses of other stores, and whether one on another machine is still there
 * @throws SERVER_LOOPBACK_ADDRESS
 */
export async function checkStoreAddresses(
  config: Config,
  peers: { readonly addresses: readonly string[]; isPresent(address: string): Promise<boolean> },
  logger: Logger,
  machine = localMachineAddresses(),
): Promise<boolean> {
  const address = config['server.advertise-addr'] || config['server.addr']
  const advertisedStatus = config['server.advertise-status-addr']
  const isStatusLocal = advertisedStatus ? isUnreachable(advertisedStatus) : isLoopback(config['server.status-addr'])
  if (!isUnreachable(address) && !isStatusLocal) return false
  const findPeer = async () => {
    const isRemote = async (peer: string) => !(await isLocal(peer, machine)) && peers.isPresent(peer)
    return peers.addresses[(await Promise.all(peers.addresses.map(isRemote))).indexOf(true)]
  }
  const remote =
    (await findRemote([...config['pd.endpoints'], ...config['embedded-pd.join']], machine)) ?? (await findPeer())
  if (remote === undefined) return false

  if (isUnreachable(address))
    throw loopbackError(
      'store',
      address,
      remote,
      'server.addr (--addr), or server.advertise-addr (--advertise-addr) if it differs,',
    )
  if (advertisedStatus) throw loopbackError('status port', advertisedStatus, remote, 'server.advertise-status-addr')
  logger.warn(
    'the status port is on loopback, so dashboards and tools on other machines cannot use it: set server.status-addr',
  )
  return true
}

async function findRemote(addresses: readonly string[], machine: MachineAddresses): Promise<string | undefined> {
  for (const address of addresses) if (!(await isLocal(address, machine))) return address
  return undefined
}

function loopbackError(subject: string, address: string, remote: string, keys: string): ConfigError {
  return new ConfigError(
    'SERVER_LOOPBACK_ADDRESS',
    `this ${subject} would advertise ${address}, which ${remote} on another machine cannot reach: set ${keys} to an address of this machine that the others can reach`,
  )
}
