import type { PortAccessPolicy } from '@stratakv/grpc/internal'
import { isLoopback, parseAddress } from '../config/addresses.ts'
import type { Config } from '../config/keys.ts'
import { isTlsEnabled } from '../config/security.ts'

/** A port that serves HTTP: the store's status port or the PD port. */
export type HttpPort = 'status' | 'pd'

/** The port's listen and advertise addresses, omitting unset ones. */
function addressesOf(config: Config, port: HttpPort): readonly string[] {
  const addresses =
    port === 'status'
      ? [config['server.status-addr'], config['server.advertise-status-addr']]
      : [config['embedded-pd.addr'], config['embedded-pd.advertise-addr']]
  return addresses.filter((address) => address !== '')
}

/** Derives a port's access policy from the config. */
export function portAccessPolicy(config: Config, port: HttpPort): PortAccessPolicy {
  const addresses = addressesOf(config, port)
  const access = config['dashboard.access']
  const certificates = clientCertificateMode(config)
  const isPrivate = addresses.every(isLoopback) && (certificates === undefined || certificates === 'none')
  return {
    allowsAnonymous: access === 'open' || (access === 'auto' && isPrivate),
    certificates,
    hostNames: new Set([
      ...config['dashboard.host-names'],
      ...addresses.map((address) => parseAddress(address)!.host.toLowerCase()),
    ]),
  }
}

function clientCertificateMode(config: Config): PortAccessPolicy['certificates'] {
  if (!isTlsEnabled(config)) return undefined
  if (config['security.ca-path'] === '') return 'none'
  return config['security.cert-allowed-cn'].length === 0 ? 'signed' : 'selected'
}

/** Wildcard listen addresses, which remote clients cannot connect to. */
const wildcardHosts: ReadonlySet<string> = new Set(['0.0.0.0', '::'])

/**
 * Returns the address that clients use for a port: the advertise address, or else the listen address. A wildcard host
 * is replaced by the store's host.
 *
 * @param boundAddress the `host:port` that the listener is bound to
 */
export function reachableAddress(config: Config, port: HttpPort, boundAddress: string): string {
  const advertised = config[port === 'status' ? 'server.advertise-status-addr' : 'embedded-pd.advertise-addr']
  if (advertised !== '') return advertised
  const { host, port: portNumber } = parseAddress(boundAddress)!
  if (!wildcardHosts.has(host)) return boundAddress
  const storeHost = parseAddress(config['server.advertise-addr'] || config['server.addr'])!.host
  const reachableHost = wildcardHosts.has(storeHost) ? '127.0.0.1' : storeHost
  return `${reachableHost.includes(':') ? `[${reachableHost}]` : reachableHost}:${portNumber}`
}
