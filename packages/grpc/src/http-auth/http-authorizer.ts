import type { IncomingMessage } from 'node:http'
import type { TLSSocket } from 'node:tls'
import {
  type Clock,
  type HttpAccess,
  type HttpResponse,
  type RoutedRequest,
  StrataError,
  textResponse,
} from '@stratakv/core'
import type { ServerSecurity } from '../server-security.ts'
import type { ClusterToken } from './cluster-token.ts'
import { constantTimeEqual } from './constant-time.ts'
import {
  type Credential,
  checkHttpAccess,
  type HttpAuthRequest,
  type HttpRejection,
  type PortAccessPolicy,
} from './http-authorization.ts'
import { hasSessionCookie, hasValidSession } from './session-cookie.ts'

export interface HttpAuthorizerDeps {
  readonly token: ClusterToken
  readonly clock: Clock
  /** `undefined` without TLS. */
  readonly security: ServerSecurity | undefined
}

/** Authenticates and authorizes requests before they reach a port's HTTP handlers. */
export class HttpAuthorizer {
  readonly #deps: HttpAuthorizerDeps
  readonly #policy: PortAccessPolicy

  constructor(deps: HttpAuthorizerDeps, policy: PortAccessPolicy) {
    this.#deps = deps
    this.#policy = policy
  }

  /** Returns the error response for a rejected request, or `undefined` if the request may be served. */
  async authorize(request: IncomingMessage, access: HttpAccess): Promise<HttpResponse | undefined> {
    const { method = 'GET', headers, socket } = request
    const authRequest = { method, access, headers, credential: this.#certificateCredential(socket as TLSSocket) }
    const rejection = checkHttpAccess(authRequest, this.#policy)
    if (rejection === undefined) return undefined
    try {
      // The token is checked last, because most requests need none and the check may have to wait for PD.
      const tokenRejection = (await this.#hasToken(headers)) ? this.#checkWithToken(authRequest) : rejection
      return tokenRejection && rejectionResponse(tokenRejection)
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
      return textResponse(503, `cannot verify the token: ${error.message}\n`)
    }
  }

  callerOf({ socket, headers }: IncomingMessage): NonNullable<RoutedRequest['caller']> {
    return {
      peer: `${socket.remoteAddress}:${socket.remotePort}`,
      identity: this.#deps.security?.identity(socket),
      hasToken: () => this.#hasToken(headers),
    }
  }

  #checkWithToken(authRequest: HttpAuthRequest): HttpRejection | undefined {
    return checkHttpAccess({ ...authRequest, credential: 'token' }, this.#policy)
  }

  #certificateCredential(socket: TLSSocket): Credential {
    const { security } = this.#deps
    const names = security?.commonNames(socket)
    if (security === undefined || names === undefined) return 'nothing'
    return security.isAllowed(names) ? 'certificate' : 'other-certificate'
  }

  async #hasToken({ authorization = '', cookie = '' }: IncomingMessage['headers']): Promise<boolean> {
    const { token, clock } = this.#deps
    const [, presented] = /^Bearer +(\S+)$/i.exec(authorization) ?? []
    if (presented !== undefined) return (await token.find((valid) => constantTimeEqual(presented, valid))) !== undefined
    if (!hasSessionCookie(cookie)) return false
    return (await token.find((valid) => hasValidSession(valid, cookie, clock.unixMs()))) !== undefined
  }
}

function rejectionResponse({ status, reason }: HttpRejection): HttpResponse {
  const response = textResponse(status, `${reason}\n`)
  return status === 401 ? { ...response, headers: { 'www-authenticate': 'Bearer realm="stratakv"' } } : response
}
