// The library needs this polyfill before it is loaded.
import 'reflect-metadata'
import { createPrivateKey, X509Certificate as NodeCertificate } from 'node:crypto'
import { isIP } from 'node:net'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'
import { systemClock } from '@stratakv/core'

/** A certificate and its private key in PEM. The key is PKCS #8, the only form that all TiKV clients read. */
export interface Credentials {
  readonly cert: string
  readonly key: string
  readonly expiresAt: Date
}

export interface CertificateRequest {
  readonly commonName: string
  readonly days: number
  /** The host names and IP addresses of a server. Without them, the certificate is valid only for a client. */
  readonly hosts?: readonly string[] | undefined
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const dayMs = 86_400_000
/** A new certificate is also valid on a machine whose clock is behind by this much. */
const backdateMs = 3_600_000

async function prepare({ commonName, days }: CertificateRequest) {
  const keys = await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])
  const key = PemConverter.encode(await crypto.subtle.exportKey('pkcs8', keys.privateKey), 'PRIVATE KEY')
  const validity = {
    notBefore: new Date(systemClock().unixMs() - backdateMs),
    notAfter: new Date(systemClock().unixMs() + days * dayMs),
  }
  const keyId = await SubjectKeyIdentifierExtension.create(keys.publicKey)
  return { keys, key: `${key}\n`, name: [{ CN: [commonName] }], validity, keyId }
}

const toCredentials = (certificate: X509Certificate, key: string): Credentials => ({
  cert: `${certificate.toString('pem')}\n`,
  key,
  expiresAt: certificate.notAfter,
})

/** Creates a certificate authority that can sign certificates, but no other authority. */
export async function createAuthority(request: CertificateRequest): Promise<Credentials> {
  const { keys, key, name, validity, keyId } = await prepare(request)
  const usages = new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true)
  const extensions = [new BasicConstraintsExtension(true, 0, true), usages, keyId]
  const fields = { name, keys, signingAlgorithm: algorithm, extensions, ...validity }
  return toCredentials(await X509CertificateGenerator.createSelfSigned(fields), key)
}

/** The certificate expires no later than its authority. @throws Error if the authority cannot be used */
export async function issueCertificate(
  authority: Pick<Credentials, 'cert' | 'key'>,
  request: CertificateRequest,
): Promise<Credentials> {
  const [issuer, issuerKey] = [new X509Certificate(authority.cert), createPrivateKey(authority.key)]
  const parsed = new NodeCertificate(authority.cert)
  if (!parsed.ca) throw new Error('its certificate is not that of a CA')
  if (!parsed.checkPrivateKey(issuerKey)) throw new Error('its key does not belong to its certificate')
  if (issuerKey.asymmetricKeyDetails?.namedCurve !== 'prime256v1') throw new Error('its key is not an ECDSA P-256 key')
  if (issuer.notAfter.getTime() <= systemClock().unixMs())
    throw new Error(`it expired at ${issuer.notAfter.toISOString()}`)

  const pkcs8 = issuerKey.export({ type: 'pkcs8', format: 'der' })
  const { keys, key, name, validity, keyId } = await prepare(request)
  const { hosts } = request
  const issuerKeyId = issuer.getExtension(SubjectKeyIdentifierExtension)?.keyId
  const alternativeNames = hosts?.map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value }) as const)

  const certificate = await X509CertificateGenerator.create({
    subject: name,
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey: await crypto.subtle.importKey('pkcs8', pkcs8, algorithm, false, ['sign']),
    signingAlgorithm: algorithm,
    notBefore: validity.notBefore,
    notAfter: new Date(Math.min(validity.notAfter.getTime(), issuer.notAfter.getTime())),
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension([ExtendedKeyUsage.clientAuth, ...(hosts ? [ExtendedKeyUsage.serverAuth] : [])]),
      keyId,
      ...(issuerKeyId === undefined ? [] : [new AuthorityKeyIdentifierExtension(issuerKeyId)]),
      ...(alternativeNames === undefined ? [] : [new SubjectAlternativeNameExtension(alternativeNames)]),
    ],
  })
  return toCredentials(certificate, key)
}
