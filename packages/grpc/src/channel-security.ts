import { readFile } from 'node:fs/promises'
import type { ConnectionOptions } from 'node:tls'
import type { ChannelSecurityOptions } from '@stratakv/core'
import { type Check, is } from '@stratakv/core/internal'

// A value may be a private key, so these errors do not show it, and it is never used as a path, which an error would.
const hasPem = (value: unknown) => typeof value === 'string' && value.includes('-----BEGIN ')
const pemCheck: Check = (value) => (hasPem(value) ? undefined : { path: '', reason: 'must be a PEM string' })
const pathCheck: Check = (value) =>
  hasPem(value) || ArrayBuffer.isView(value)
    ? { path: '', reason: 'must be a path; pass a PEM string as ca, cert or key' }
    : is.nonEmptyString(value)

const validFields = is.options<ChannelSecurityOptions>({
  caPath: pathCheck,
  ca: pemCheck,
  certPath: pathCheck,
  cert: pemCheck,
  keyPath: pathCheck,
  key: pemCheck,
  serverName: is.nonEmptyString,
})

/** Validates optional {@link ChannelSecurityOptions}, for `checkArgument` of `@stratakv/core`. */
export const validChannelSecurity: Check = (value) => {
  const violation = validFields(value)
  if (violation !== undefined) return violation
  const options = (value ?? {}) as ChannelSecurityOptions
  for (const name of ['ca', 'cert', 'key'] as const) {
    if (options[name] !== undefined && options[`${name}Path`] !== undefined)
      return { path: '', reason: `must not have both ${name} and ${name}Path` }
  }
  const isPaired =
    ((options.cert ?? options.certPath) === undefined) === ((options.key ?? options.keyPath) === undefined)
  return isPaired ? undefined : { path: '', reason: 'must have both a certificate and its key, or neither' }
}

/** Returns the TLS options of a new connection to `host`. @throws when a file cannot be read */
export async function tlsConnectOptions(options: ChannelSecurityOptions, host: string): Promise<ConnectionOptions> {
  const read = (path: string | undefined) => (path === undefined ? undefined : readFile(path))
  const [ca = options.ca, cert = options.cert, key = options.key] = await Promise.all(
    [options.caPath, options.certPath, options.keyPath].map(read),
  )
  // RFC 6066 does not allow an IP address as server name. If `servername` is omitted, Node checks the certificate
  // against the host address.
  const name = options.serverName ?? host
  return {
    ...(ca && { ca }),
    ...(cert && { cert }),
    ...(key && { key }),
    ...(/^[\d.]+$|:/.test(name) ? {} : { servername: name }),
  }
}
