import { X509Certificate } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import type { Socket } from 'node:net'
import type { PeerCertificate, SecureContextOptions, TLSSocket } from 'node:tls'
import { InvalidArgumentError, StrataError } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { nodeTls } from './node-modules.ts'

export interface ServerSecurityOptions {
  /** PEM file with the server certificate, followed by any intermediate certificates. */
  readonly certPath: string
  /** PEM file with the certificate's private key. */
  readonly keyPath: string
  /** CA certificates for verifying clients. If set, every client must present a certificate. */
  readonly caPath?: string
  /**
   * Only clients whose certificate has one of these common names are accepted, or that of the server's own certificate,
   * with which the nodes of a cluster call each other and themselves. If empty, any certificate signed by the CA is accepted.
   */
  readonly allowedCommonNames: readonly string[]
}

export interface ServerSecurityDeps {
  /**
   * Called when the certificate files have changed but cannot be loaded, once per change. The old certificates remain
   * in use.
   */
  readonly onReloadError: (error: SecurityFilesError) => void
  /** Called with the certificate chain and the CA certificates in PEM, each time that they have been loaded. */
  readonly onLoaded?: (pems: { readonly node: string; readonly ca: string }) => void
  /** Called when a client is rejected: its certificate is missing or invalid, or it offers no supported protocol. */
  readonly onRejected: (clientAddress: string, reason: string) => void
}

/** The certificate, key or CA file is unreadable or invalid, or the key does not match the certificate. */
export class SecurityFilesError extends StrataError {
  readonly code = 'GRPC_SECURITY_FILES'
  readonly paths: readonly string[]
  constructor(paths: readonly string[], cause: unknown) {
    super(`${paths.join(', ')}: ${errorMessage(cause)}`, { cause })
    this.paths = paths
  }
}

/** Certificates for the server side of TLS. The files may be replaced at any time. Several ports may share one instance. */
export class ServerSecurity {
  readonly requiresClientCertificate: boolean
  /** Whether only certificates with certain common names are accepted. */
  readonly restrictsCommonNames: boolean
  readonly #options: ServerSecurityOptions
  readonly #deps: ServerSecurityDeps
  readonly #paths: readonly string[]
  #secureContextOptions: SecureContextOptions = {}
  #ownNames: readonly string[] = []
  /** Inode, size and mtime of the files at the last check, whether or not they were valid. */
  #fingerprint = ''
  #pendingReload: Promise<void> | undefined

  private constructor(deps: ServerSecurityDeps, options: ServerSecurityOptions) {
    this.#deps = deps
    this.#options = options
    this.#paths = [options.certPath, options.keyPath, ...(options.caPath === undefined ? [] : [options.caPath])]
    this.requiresClientCertificate = options.caPath !== undefined
    this.restrictsCommonNames = options.allowedCommonNames.length > 0
  }

  /** @throws SecurityFilesError */
  static async open(deps: ServerSecurityDeps, options: ServerSecurityOptions): Promise<ServerSecurity> {
    if (options.allowedCommonNames.length > 0 && options.caPath === undefined) {
      throw new InvalidArgumentError('options.allowedCommonNames', 'needs options.caPath to verify client certificates')
    }
    const security = new ServerSecurity(deps, options)
    try {
      security.#fingerprint = await security.#fileFingerprint()
      security.#secureContextOptions = await security.#read()
    } catch (cause) {
      throw new SecurityFilesError(security.#paths, cause)
    }
    return security
  }

  /**
   * Returns the certificates for a new connection: the same object as before unless the files have changed. As in TiKV,
   * the files are checked for changes on every new connection, so no reload signal is needed. The check is cheap
   * because new connections are rare. Open connections keep the old server certificate.
   */
  async secureContextOptions(): Promise<SecureContextOptions> {
    this.#pendingReload ??= this.#reloadIfChanged().finally(() => {
      this.#pendingReload = undefined
    })
    await this.#pendingReload
    return this.#secureContextOptions
  }

  /** Returns the reason to reject a client after its handshake, or `undefined` if it is accepted. */
  rejectionReason(socket: TLSSocket): string | undefined {
    if (!this.requiresClientCertificate) return undefined
    const names = this.commonNames(socket)
    if (names === undefined) {
      const { authorizationError } = socket
      return `client certificate missing or rejected${authorizationError ? `: ${authorizationError}` : ''}`
    }
    if (this.isAllowed(names)) return undefined
    return `common name ${JSON.stringify(names.join(', '))} is not allowed`
  }

  /**
   * Returns the common names of a client's certificate, or `undefined` if it presented no valid certificate signed by a
   * CA in `caPath`.
   */
  commonNames(socket: TLSSocket): readonly string[] | undefined {
    if (!this.requiresClientCertificate || !socket.authorized) return undefined
    // Despite its types, Node returns null for a client that has disconnected since the handshake.
    const certificate = socket.getPeerCertificate() as Partial<PeerCertificate> | null
    // With TLS 1.3, Node reports a resumed session as authorized even if it never had a certificate.
    if (certificate?.raw === undefined) return undefined
    // A certificate may have several common names. Node then returns a list.
    return [certificate.subject?.CN ?? []].flat()
  }

  /** The common name of a client's valid certificate. A certificate with several names has no identity. */
  identity(socket: Socket): string | undefined {
    const names = this.commonNames(socket as TLSSocket)
    return names?.length === 1 ? names[0] : undefined
  }

  /** Whether a client whose certificate has these common names is accepted. */
  isAllowed(names: readonly string[]): boolean {
    const { allowedCommonNames } = this.#options
    const isAllowed = (name: string) => allowedCommonNames.includes(name) || this.#ownNames.includes(name)
    return allowedCommonNames.length === 0 || names.some(isAllowed)
  }

  reportRejected(clientAddress: string, reason: string): void {
    this.#deps.onRejected(clientAddress, reason)
  }

  async #reloadIfChanged(): Promise<void> {
    let fingerprint = 'unreadable'
    try {
      fingerprint = await this.#fileFingerprint()
      if (fingerprint === this.#fingerprint) return
      this.#secureContextOptions = await this.#read()
    } catch (cause) {
      if (fingerprint !== this.#fingerprint) this.#deps.onReloadError(new SecurityFilesError(this.#paths, cause))
    }
    this.#fingerprint = fingerprint
  }

  async #fileFingerprint(): Promise<string> {
    const fileStats = await Promise.all(this.#paths.map((path) => stat(path, { bigint: true })))
    return fileStats.map(({ ino, size, mtimeNs }) => `${ino}:${size}:${mtimeNs}`).join(' ')
  }

  async #read(): Promise<SecureContextOptions> {
    const { certPath, keyPath, caPath } = this.#options
    const [cert, key, ca] = await Promise.all([certPath, keyPath, caPath].map((path) => path && readFile(path)))
    const secureContextOptions: SecureContextOptions = { cert: cert!, key: key!, ...(ca ? { ca } : {}) }
    // Throws when the files are not PEM, or when the key does not belong to the certificate.
    nodeTls().createSecureContext(secureContextOptions)
    this.#ownNames = [new X509Certificate(cert!).toLegacyObject().subject?.CN ?? []].flat()
    this.#deps.onLoaded?.({ node: `${cert}`, ca: `${ca ?? ''}` })
    return secureContextOptions
  }
}
