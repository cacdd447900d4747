import { readFile, stat } from 'node:fs/promises'
import type { PeerCertificate, SecureContextOptions, TLSSocket } from 'node:tls'
import { createSecureContext } from 'node:tls'
import { checkArgument, InvalidArgumentError, is, StrataError } from '@stratakv/core'

export interface ServerSecurityOptions {
  /** PEM files: our certificate, followed by the intermediate ones up to the authority, and its key. */
  readonly certPath: string
  readonly keyPath: string
  /** Certificates of the authorities that sign clients' certificates. If given, every client must show one. Absent: no client is asked. */
  readonly caPath?: string
  /**
   * Only clients whose certificate has one of these common names are let in. Empty: every client whose certificate an authority has signed.
   */
  readonly allowedCommonNames: readonly string[]
}

export interface ServerSecurityDeps {
  /** Called when replaced files cannot be used; the old ones stay in force. Called once for each state of the files. */
  readonly onUnusableFiles: (error: SecurityFilesError) => void
  /** Called when a client was turned away: its certificate is missing or wrong, or it offers no protocol that the port has. */
  readonly onRefused: (peer: string, reason: string) => void
}

const validDeps = is.having<ServerSecurityDeps>({ onUnusableFiles: is.function, onRefused: is.function })
const validOptions = is.object<ServerSecurityOptions>({
  certPath: is.nonEmptyString,
  keyPath: is.nonEmptyString,
  caPath: is.optional(is.nonEmptyString),
  allowedCommonNames: is.arrayOf(is.string),
})

/** Certificate, key or authorities cannot be read, or do not belong together. */
export class SecurityFilesError extends StrataError {
  readonly code = 'GRPC_SECURITY_FILES'
  readonly paths: readonly string[]
  constructor(paths: readonly string[], cause: unknown) {
    super(`${paths.join(', ')}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
    this.paths = paths
  }
}

/** Certificates for the server side of TLS. The files may be replaced at any time. Several ports may share one instance. */
export class ServerSecurity {
  readonly asksForCertificates: boolean
  /** True when only some of the signed certificates are accepted. */
  readonly isSelective: boolean
  readonly #options: ServerSecurityOptions
  readonly #deps: ServerSecurityDeps
  readonly #paths: readonly string[]
  #material: SecureContextOptions = {}
  /** Identifies the state of the files at the last check, whether they could be used or not. */
  #stamp = ''
  #looking: Promise<void> | undefined

  private constructor(deps: ServerSecurityDeps, options: ServerSecurityOptions) {
    this.#deps = deps
    this.#options = options
    this.#paths = [options.certPath, options.keyPath, ...(options.caPath === undefined ? [] : [options.caPath])]
    this.asksForCertificates = options.caPath !== undefined
    this.isSelective = options.allowedCommonNames.length > 0
  }

  /** @throws SecurityFilesError */
  static async open(deps: ServerSecurityDeps, options: ServerSecurityOptions): Promise<ServerSecurity> {
    checkArgument('deps', deps, validDeps)
    checkArgument('options', options, validOptions)
    if (options.allowedCommonNames.length > 0 && options.caPath === undefined) {
      throw new InvalidArgumentError('options.allowedCommonNames', 'needs options.caPath to verify client certificates')
    }
    const security = new ServerSecurity(deps, options)
    try {
      security.#stamp = await security.#stampOfFiles()
      security.#material = await security.#read()
    } catch (cause) {
      throw new SecurityFilesError(security.#paths, cause)
    }
    return security
  }

  /**
   * Certificates for a new connection. The same object as before unless the files have changed. As in TiKV, the files are checked with each
   * connection: connections are rare, and nobody has to tell the server about new files. Open connections keep the old certificates.
   */
  async material(): Promise<SecureContextOptions> {
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined
    })
    await this.#looking
    return this.#material
  }

  /** The reason to refuse a client after its handshake, or `undefined` if it may stay. */
  objection(socket: TLSSocket): string | undefined {
    if (!this.asksForCertificates) return undefined
    const names = this.commonNames(socket)
    if (names === undefined) {
      const { authorizationError } = socket
      return `its certificate is missing or not accepted${authorizationError ? `: ${authorizationError}` : ''}`
    }
    if (this.isAllowed(names)) return undefined
    return `the common name ${JSON.stringify(names.join(', '))} is not among those allowed`
  }

  /** Common names of a client's certificate. `undefined`: it has shown none that is valid and signed by an authority of `caPath`. */
  commonNames(socket: TLSSocket): readonly string[] | undefined {
    if (!this.asksForCertificates || !socket.authorized) return undefined
    // Node gives null for a client that has gone since its handshake, although its types do not say so.
    const certificate = socket.getPeerCertificate() as Partial<PeerCertificate> | null
    // With TLS 1.3, Node takes a client for authorized that resumes a session, even if it never had a certificate.
    if (certificate?.raw === undefined) return undefined
    // A certificate may have several common names. Node then gives a list.
    return [certificate.subject?.CN ?? []].flat()
  }

  /** True when a certificate with these common names may be used. */
  isAllowed(names: readonly string[]): boolean {
    const { allowedCommonNames } = this.#options
    return allowedCommonNames.length === 0 || names.some((name) => allowedCommonNames.includes(name))
  }

  refused(peer: string, reason: string): void {
    this.#deps.onRefused(peer, reason)
  }

  async #look(): Promise<void> {
    let stamp = 'unreadable'
    try {
      stamp = await this.#stampOfFiles()
      if (stamp === this.#stamp) return
      this.#material = await this.#read()
    } catch (cause) {
      if (stamp !== this.#stamp) this.#deps.onUnusableFiles(new SecurityFilesError(this.#paths, cause))
    }
    this.#stamp = stamp
  }

  async #stampOfFiles(): Promise<string> {
    const states = await Promise.all(this.#paths.map((path) => stat(path, { bigint: true })))
    return states.map(({ ino, size, mtimeNs }) => `${ino}:${size}:${mtimeNs}`).join(' ')
  }

  async #read(): Promise<SecureContextOptions> {
    const { certPath, keyPath, caPath } = this.#options
    const [cert, key, ca] = await Promise.all([certPath, keyPath, caPath].map((path) => path && readFile(path)))
    const material: SecureContextOptions = { cert: cert!, key: key!, ...(ca ? { ca } : {}) }
    // Throws when the files are not PEM, or when the key does not belong to the certificate.
    createSecureContext(material)
    return material
  }
}
