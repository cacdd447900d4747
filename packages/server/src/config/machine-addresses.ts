import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { isLoopback, parseAddress } from './addresses.ts'

/** The network information needed to find this machine in a list of addresses. */
export interface MachineAddresses {
  /** IP addresses of the network interfaces. */
  readonly interfaceIps: ReadonlySet<string>
  /** Resolves a host name to IP addresses; empty if it is unknown. */
  resolve(host: string): Promise<readonly string[]>
}

/** True if `host:port` leads to this machine. */
export async function isLocal(address: string, machine: MachineAddresses): Promise<boolean> {
  if (isLoopback(address) || isWildcard(address)) return true
  const host = parseAddress(address)?.host ?? ''
  const ips = isIP(host) === 0 ? await machine.resolve(host) : [host]
  return ips.some((ip) => machine.interfaceIps.has(ip) || isLoopback(withHost(ip, 0)))
}

/** True for an address that can be listened on, but that no other machine can connect to. */
export function isWildcard(address: string): boolean {
  return ['0.0.0.0', '::'].includes(parseAddress(address)?.host ?? '')
}

export function withHost(host: string, port: number): string {
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`
}

/** Reads this machine's addresses from the operating system. */
export function localMachineAddresses(): MachineAddresses {
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  return {
    interfaceIps: new Set(interfaces.map(({ address }) => address)),
    async resolve(host) {
      try {
        return (await lookup(host, { all: true })).map(({ address }) => address)
      } catch {
        // A name that does not resolve is assumed to belong to another machine, which may not be in DNS yet.
        return []
      }
    },
  }
}
