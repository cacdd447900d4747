import { readFile } from 'node:fs/promises'
import type { ConnectionOptions } from 'node:tls'
import { type Check, is } from '@stratakv/core/internal'

/**
 * Client-side TLS files. They are read for each new connection, so replaced files take effect on the next connection.
 */
export interface ChannelSecurityOptions {
  /** CA certificates for verifying the server. Default: Node's bundled CAs. */
  readonly caPath?: string
  /** Client certificate and key, for mutual TLS. */
  readonly certPath?: string
  readonly keyPath?: string
  /** The name that the server's certificate must match. Default: the host of the address. */
  readonly serverName?: string
}

const validFields = is.options<ChannelSecurityOptions>({
  caPath: is.nonEmptyString,
  certPath: is.nonEmptyString,
  keyPath: is.nonEmptyString,
  serverName: is.nonEmptyString,
})

/** Validates optional {@link ChannelSecurityOptions}, for `checkArgument` of `@stratakv/core`. */
export const validChannelSecurity: Check = (value) => {
  const { certPath, keyPath } = (value ?? {}) as ChannelSecurityOptions
  const isPaired = (certPath === undefined) === (keyPath === undefined)
  return (
    validFields(value) ??
    (isPaired ? undefined : { path: '', reason: 'must have both certPath and keyPath, or neither' })
  )
}

/** Creates the TLS options of new connections. */
export interface ChannelSecurity {
  /** @throws when a file cannot be read */
  connectOptions(host: string): Promise<ConnectionOptions>
}

export function channelSecurity({ caPath, certPath, keyPath, serverName }: ChannelSecurityOptions): ChannelSecurity {
  return {
    async connectOptions(host) {
      const read = (path: string | undefined) => (path === undefined ? undefined : readFile(path))
      const [ca, cert, key] = await Promise.all([read(caPath), read(certPath), read(keyPath)])
      // RFC 6066 does not allow an IP address as server name. If `servername` is omitted, Node checks the certificate
      // against the host address.
      const name = serverName ?? host
      return {
        ...(ca && { ca }),
        ...(cert && { cert }),
        ...(key && { key }),
        ...(/^[\d.]+$|:/.test(name) ? {} : { servername: name }),
      }
    },
  }
}
