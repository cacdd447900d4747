import { isIP } from 'node:net'
import { isLoopback, parseAddress } from './addresses.ts'
import { ConfigError } from './config-error.ts'
import { ConfigValueError } from './errors.ts'
import type { Config } from './keys.ts'
import { isLocal, localMachineAddresses, type MachineAddresses, withHost } from './machine-addresses.ts'

function joinAddressError(join: readonly string[], reason: string): ConfigError {
  return new ConfigError(
    'SERVER_JOIN_ADDRESS',
    `cannot determine which of ${join.join(', ')} is this node (${reason}): set embedded-pd.advertise-addr to its address in the list`,
  )
}

/**
 * Derives a node's listen and advertise addresses from the shared `embedded-pd.join` list, so that the same command
 * works on every machine. It finds the node's own address in the list and makes the node listen on an address that the
 * other nodes can reach. Configured addresses are kept unless they are loopback addresses.
 *
 * A node listed by host name listens on all interfaces, because the name may resolve to several interfaces, or may
 * resolve to a loopback address on the node's own machine.
 *
 * @throws SERVER_JOIN_ADDRESS, ConfigValueError
 */
export async function applyJoinList(config: Config, machine = localMachineAddresses()): Promise<Config> {
  // With a peer port, the list need not contain the client address, so all addresses are taken as configured.
  if (config['embedded-pd.peer-addr'] !== '') return config

  const ownAddress = await findOwnAddress(config, machine)
  const { host, port } = parseAddress(ownAddress)!
  const withAdvertiseAddr = { ...config, 'embedded-pd.advertise-addr': ownAddress }
  if (isLoopback(ownAddress)) {
    const hasExplicitAdvertiseAddr = config['embedded-pd.advertise-addr'] !== ''
    return hasExplicitAdvertiseAddr ? withAdvertiseAddr : { ...withAdvertiseAddr, 'embedded-pd.addr': ownAddress }
  }

  const listenHost = isIP(host) === 0 ? '0.0.0.0' : host
  const withStatusAddrs = { ...withAdvertiseAddr, ...reachableStatusConfig(config, host, listenHost) }
  const pdAddress = isLoopback(config['embedded-pd.addr']) ? withHost(listenHost, port) : config['embedded-pd.addr']
  if (!isLoopback(config['server.addr'])) return { ...withStatusAddrs, 'embedded-pd.addr': pdAddress }

  const storePort = parseAddress(config['server.addr'])!.port
  if (storePort === 0 && isIP(host) === 0) {
    throw new ConfigValueError(
      'server.addr',
      config['server.addr'],
      'a port other than 0 for a node that is listed by host name in embedded-pd.join',
    )
  }
  return {
    ...withStatusAddrs,
    'embedded-pd.addr': pdAddress,
    'server.addr': withHost(listenHost, storePort),
    'server.advertise-addr': config['server.advertise-addr'] || (storePort === 0 ? '' : withHost(host, storePort)),
  }
}

/** The members at which clients reach a multi-member PD. Peer addresses in the join list do not serve clients. */
export function memberEndpoints(config: Config): readonly string[] {
  if (config['embedded-pd.peer-addr'] === '') return config['embedded-pd.join']
  return [config['embedded-pd.advertise-addr'] || config['embedded-pd.addr']]
}

/**
 * Exposes the status port to the other nodes, whose dashboards query it. Privileged endpoints then require
 * authentication: see `dashboard.access`.
 */
function reachableStatusConfig(config: Config, host: string, listenHost: string): Partial<Config> {
  const statusAddress = config['server.status-addr']
  if (statusAddress === '' || !isLoopback(statusAddress)) return {}
  const { port } = parseAddress(statusAddress)!
  // With port 0, the port to advertise is not known yet.
  const advertised = port === 0 ? '' : withHost(host, port)
  return {
    'server.status-addr': withHost(listenHost, port),
    'server.advertise-status-addr': config['server.advertise-status-addr'] || advertised,
  }
}

/** Finds this node's address in the join list. */
async function findOwnAddress(config: Config, machine: MachineAddresses): Promise<string> {
  const join = config['embedded-pd.join']
  const advertised = config['embedded-pd.advertise-addr']
  if (advertised !== '') {
    if (join.includes(advertised)) return advertised
    throw joinAddressError(join, `embedded-pd.advertise-addr is ${advertised}, which is not in the list`)
  }
  if (join.includes(config['embedded-pd.addr'])) return config['embedded-pd.addr']

  const localAddresses: string[] = []
  for (const address of join) if (await isLocal(address, machine)) localAddresses.push(address)
  if (localAddresses.length === 0)
    throw joinAddressError(
      join,
      `none of them is local; this machine has the addresses ${[...machine.interfaceIps].join(', ')}`,
    )

  // If several listed nodes are on this machine, the port identifies this node.
  const { port } = parseAddress(config['embedded-pd.addr'])!
  const [ownAddress, ...others] =
    localAddresses.length === 1
      ? localAddresses
      : localAddresses.filter((address) => parseAddress(address)!.port === port)
  if (ownAddress === undefined || others.length > 0)
    throw joinAddressError(join, `${localAddresses.join(' and ')} are on this machine`)
  return ownAddress
}
