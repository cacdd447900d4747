import { readFile } from 'node:fs/promises'
import { connect } from 'node:tls'
import { PdHttpClient, type PdHttpOptions, type PdStores } from '@stratakv/client/pd-http'
import { firstExpiryMs, parseAddress } from '@stratakv/server/internal'
import { systemDeps } from '../system-deps.ts'
import type { Finding } from './finding.ts'

const dayMs = 86_400_000
const warningDays = 30
const handshakeTimeoutMs = 3000

/** Reports the certificates of the caller, its CAs, PD and the stores that expire soon. Skips what it cannot reach. */
export async function checkCertificates(options: PdHttpOptions): Promise<Finding[]> {
  const { security, endpoints } = options
  if (security === undefined) return []

  const read = async (path?: string, pem = '') => (path === undefined ? pem : readFile(path, 'utf8').catch(() => ''))
  const [ca, cert, key] = await Promise.all([
    read(security.caPath, security.ca),
    read(security.certPath, security.cert),
    read(security.keyPath, security.key),
  ])

  const addresses = new Set([...endpoints, ...(await listNodes(options))].map((each) => each.replace(/^\w+:\/\//, '')))
  const served = [...addresses].map(async (address) => [address, await fetchCertificate(address, cert, key)] as const)
  const certificates = [
    [security.caPath ?? 'the CA', ca],
    [security.certPath ?? 'the client certificate', cert],
    ...(await Promise.all(served)),
  ]

  const now = systemDeps().clock.unixMs()
  return certificates.flatMap(([location, pem]): Finding[] => {
    const expiryMs = firstExpiryMs(pem)
    if (expiryMs - now > warningDays * dayMs) return []
    const detail = `the certificate ${expiryMs > now ? 'expires' : 'expired'} at ${new Date(expiryMs).toISOString()}`
    const advice = 'renew it: see docs/guides/tls.md'
    return [{ severity: expiryMs > now ? 'warning' : 'error', code: 'CERTIFICATE_EXPIRES', location, detail, advice }]
  })
}

async function listNodes(options: PdHttpOptions): Promise<string[]> {
  const pd = new PdHttpClient(options)
  const [members, stores] = await Promise.all([
    pd.get<{ members: { client_urls: string[] }[] }>('/members').catch(() => undefined),
    pd.get<PdStores>('/stores').catch(() => undefined),
  ])
  return [
    ...(members?.members ?? []).flatMap((member) => member.client_urls),
    ...(stores?.stores ?? []).map(({ store }) => store.address),
  ]
}

/** Resolves to the server's certificate in PEM, or to an empty string. It is not verified, because it may have expired. */
function fetchCertificate(address: string, cert: string, key: string): Promise<string> {
  const target = parseAddress(address)
  if (target === undefined) return Promise.resolve('')
  return new Promise<string>((resolve, reject) => {
    const socket = connect({ ...target, cert, key, rejectUnauthorized: false, timeout: handshakeTimeoutMs }, () => {
      resolve(socket.getPeerX509Certificate()?.toString() ?? '')
      socket.end()
    })
    socket.on('error', reject).on('timeout', () => socket.destroy(new Error('timeout')))
  }).catch(() => '')
}
