import { X509Certificate } from 'node:crypto'
import type { ChannelSecurityOptions, Logger, Telemetry } from '@stratakv/core'
import { ServerSecurity } from '@stratakv/grpc'
import { isLoopback } from './addresses.ts'
import { ConfigValueError } from './errors.ts'
import type { Config } from './keys.ts'

/** True if `security.*` enables TLS, which then applies to every port. */
export function isTlsEnabled(config: Config): boolean {
  return config['security.cert-path'] !== '' || config['security.key-path'] !== '' || config['security.ca-path'] !== ''
}

/**
 * Loads the TLS files that `security.*` names, for all ports of the node. `undefined` when TLS is off.
 *
 * @throws ConfigValueError naming the key that is missing, SecurityFilesError
 */
export async function openServerSecurity(
  config: Config,
  { logger, telemetry }: { readonly logger: Logger; readonly telemetry: Telemetry },
): Promise<ServerSecurity | undefined> {
  checkSecurityKeys(config)
  if (!isTlsEnabled(config)) return undefined

  const caPath = config['security.ca-path']
  const expiry = telemetry.gauge({
    name: 'stratakv_certificate_expiry_timestamp_seconds',
    help: "Unix time at which the node's certificate, or the first of its CA certificates, expires.",
    labels: ['certificate'],
  })
  return ServerSecurity.open(
    {
      onLoaded(pems) {
        for (const [name, pem] of Object.entries(pems)) {
          const expiryMs = firstExpiryMs(pem)
          if (Number.isFinite(expiryMs)) expiry.set(expiryMs / 1000, name)
        }
      },
      onReloadError: (error) =>
        logger.error('failed to reload the TLS files; keeping the old ones', { error: error.message }),
      // `peer` is the remote end of the connection, not a Raft peer.
      onRejected: (peer, reason) => logger.warn('rejected a TLS connection', { peer, reason }),
    },
    {
      certPath: config['security.cert-path'],
      keyPath: config['security.key-path'],
      ...(caPath === '' ? {} : { caPath }),
      allowedCommonNames: config['security.cert-allowed-cn'],
    },
  )
}

/** The Unix time in milliseconds at which the first certificate in a PEM file expires. Infinite if it has none. */
export function firstExpiryMs(pem: string): number {
  const certificates = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  return Math.min(...certificates.map((each) => Date.parse(new X509Certificate(each).validTo)))
}

/** A config key that holds a listen address. */
export type ListenKey = 'server.addr' | 'embedded-pd.addr' | 'embedded-pd.peer-addr' | 'server.status-addr'

/** Warns if the port at `key` lets other machines read and write data without authentication. */
export function warnIfUnprotected(config: Config, key: ListenKey, logger: Logger): void {
  const address = config[key]
  if (isTlsEnabled(config) || isLoopback(address)) return
  // Unless `dashboard.access` is `open`, the status port requires a token, so it is protected even without TLS.
  if (key === 'server.status-addr' && config['dashboard.access'] !== 'open') return
  const message =
    'this address allows unauthenticated read and write access: set security.* to require client certificates'
  logger.warn(message, { key, address })
}

/** TLS options for calls that this node makes to other stores and to PD. @throws ConfigValueError */
export function clientTlsOptions(config: Config): { readonly security?: ChannelSecurityOptions } {
  checkSecurityKeys(config)
  if (!isTlsEnabled(config)) return {}
  const caPath = config['security.ca-path']
  const security = { certPath: config['security.cert-path'], keyPath: config['security.key-path'] }
  return { security: caPath === '' ? security : { ...security, caPath } }
}

function checkSecurityKeys(config: Config): void {
  if (isTlsEnabled(config)) {
    for (const key of ['security.cert-path', 'security.key-path'] as const) {
      if (config[key] === '') throw new ConfigValueError(key, '', 'the path of a PEM file when TLS is on')
    }
  }
  const names = config['security.cert-allowed-cn']
  if (names.length > 0 && config['security.ca-path'] === '') {
    throw new ConfigValueError('security.cert-allowed-cn', names, 'an empty list unless security.ca-path is set')
  }
}
