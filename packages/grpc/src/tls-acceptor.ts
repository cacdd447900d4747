import type { Socket } from 'node:net'
import type { SecureContextOptions, TLSSocket } from 'node:tls'
import { isSignedBy, parseCertificates } from './certificate-trust.ts'
import { nodeTls } from './node-modules.ts'
import type { ServerSecurity } from './server-security.ts'

const handshakeTimeoutMs = 10_000

/** Performs the TLS handshake on incoming connections. */
export interface TlsAcceptor {
  /**
   * Takes over a connection from which nothing has been read. The connection is then passed to `onSecureConnection`, or
   * destroyed.
   */
  accept(socket: Socket): Promise<void>
  /** Checks that the client may use gRPC. If not, destroys the connection and returns false. */
  authorizeGrpc(socket: Socket): boolean
  /** Reloads the files if they have changed, and destroys the connections whose CA they no longer have. Never rejects. */
  closeUntrusted(): Promise<void>
}

export interface TlsAcceptorOptions {
  /**
   * If true, a client that offers both HTTP/1.1 and HTTP/2 in ALPN gets HTTP/1.1. gRPC clients offer only HTTP/2,
   * while curl and browsers offer both.
   */
  readonly servesHttp1: boolean
  /**
   * If true, clients without an accepted certificate are also passed to `onSecureConnection`. Check `authorizeGrpc` before
   * serving them gRPC.
   */
  readonly allowsUnauthenticated: boolean
}

/**
 * @param onSecureConnection receives each TLS connection of an authenticated client, or of any client if
 * `allowsUnauthenticated` is set
 */
export function createTlsAcceptor(
  security: ServerSecurity,
  { servesHttp1, allowsUnauthenticated }: TlsAcceptorOptions,
  onSecureConnection: (socket: TLSSocket) => void,
): TlsAcceptor {
  let secureContextOptions: SecureContextOptions | undefined
  const protocolOrder = servesHttp1 ? ['http/1.1', 'h2'] : ['h2']
  // This server never listens: `accept` hands it each connection after checking the certificate files.
  const server = nodeTls().createServer({
    handshakeTimeout: handshakeTimeoutMs,
    requestCert: security.requiresClientCertificate,
    rejectUnauthorized: security.requiresClientCertificate && !allowsUnauthenticated,
    ALPNCallback: ({ protocols }) => protocolOrder.find((protocol) => protocols.includes(protocol)),
  })

  const reject = (socket: Socket, reason: string) => {
    // Node may have destroyed the socket already, and then no longer knows its address.
    const { remoteAddress, remotePort } = socket
    security.reportRejected(remoteAddress === undefined ? 'a client' : `${remoteAddress}:${remotePort}`, reason)
    socket.destroy()
  }
  const authorize = (socket: TLSSocket) => {
    const rejectionReason = security.rejectionReason(socket)
    if (rejectionReason !== undefined) reject(socket, rejectionReason)
    return rejectionReason === undefined
  }

  /** The connections with a valid certificate, and the CA file against which that was last checked. */
  const verified = new Map<TLSSocket, SecureContextOptions['ca']>()
  server.on('secureConnection', (socket) => {
    if (security.commonNames(socket) !== undefined) {
      // The file may have changed during the handshake.
      verified.set(socket, undefined)
      socket.once('close', () => verified.delete(socket))
    }
    if (allowsUnauthenticated || authorize(socket)) onSecureConnection(socket)
  })

  // If the client's certificate is rejected, `error` only reports a closed connection. The cause is in
  // `authorizationError`.
  server.on('tlsClientError', (error, socket) => {
    const { authorizationError } = socket
    // OpenSSL's error description, without the source file location.
    const { reason } = error as { reason?: string }
    reject(
      socket,
      authorizationError ? `client certificate rejected: ${authorizationError}` : (reason ?? error.message),
    )
  })

  return {
    async accept(socket) {
      const latestOptions = await security.secureContextOptions()
      if (socket.destroyed) return
      if (latestOptions !== secureContextOptions) {
        secureContextOptions = latestOptions
        server.setSecureContext(latestOptions)
      }
      server.emit('connection', socket)
    },

    async closeUntrusted() {
      if (verified.size === 0) return
      const { ca } = await security.secureContextOptions()
      const unchecked = [...verified].filter(([, checkedCa]) => checkedCa !== ca)
      const authorities = unchecked.length === 0 ? [] : parseCertificates(`${ca}`)
      for (const [socket] of unchecked) {
        if (socket.destroyed) continue
        if (isSignedBy(socket, authorities)) verified.set(socket, ca)
        else reject(socket, 'the CA of the client certificate is no longer trusted')
      }
    },

    authorizeGrpc: (socket) => !allowsUnauthenticated || authorize(socket as TLSSocket),
  }
}
