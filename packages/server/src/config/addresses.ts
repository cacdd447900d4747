import { checkArgument, is } from '@stratakv/core/internal'

export interface HostPort {
  readonly host: string
  readonly port: number
}

/** Parses `host:port` or `[IPv6]:port`. `undefined` when `value` is neither. */
export function parseAddress(value: string): HostPort | undefined {
  checkArgument('address', value, is.string)
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^\s:[\]/]+)):(\d{1,5})$/.exec(value)
  if (match === null) return undefined
  const port = Number(match[3])
  return port > 65_535 ? undefined : { host: match[1] ?? match[2]!, port }
}

/** True for a loopback address. Host names are not resolved: only `localhost` counts as loopback. */
export function isLoopback(address: string): boolean {
  const host = parseAddress(address)?.host
  return host === 'localhost' || host === '::1' || /^127(\.\d{1,3}){3}$/.test(host ?? '')
}
