import { X509Certificate } from 'node:crypto'
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls'

/** The certificates in a PEM file. */
export function parseCertificates(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  return blocks.map((block) => new X509Certificate(block))
}

/** True if the signatures lead from the peer's certificate to one of `authorities`. The handshake has checked the rest. */
export function isSignedBy(socket: TLSSocket, authorities: readonly X509Certificate[]): boolean {
  let link = socket.getPeerCertificate(true) as Partial<DetailedPeerCertificate> | null | undefined
  let child: X509Certificate | undefined
  while (link?.raw !== undefined) {
    const certificate = new X509Certificate(link.raw)
    // Node links the certificates that the peer has sent by their names only.
    if (child !== undefined && !child.verify(certificate.publicKey)) return false
    if (authorities.some(({ publicKey }) => certificate.verify(publicKey))) return true
    child = certificate
    link = link.issuerCertificate === link ? undefined : link.issuerCertificate
  }
  return false
}
