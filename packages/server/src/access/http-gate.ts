import type { IncomingMessage } from 'node:http'
import type { TLSSocket } from 'node:tls'
import { type Clock, type HttpAnswer, StrataError, textAnswer } from '@stratakv/core'
import type { ServerSecurity } from '@stratakv/grpc'
import type { ClusterToken } from './cluster-token.ts'
import { type HttpClaims, type HttpRefusal, httpRefusal, type PortAccess, type Proof } from './http-refusal.ts'
import { isEqual } from './secret-text.ts'
import { hasSessionCookie, isSessionOf } from './session-cookie.ts'

export interface HttpGateDeps {
  readonly token: ClusterToken
  readonly clock: Clock
  /** `undefined` without TLS. */
  readonly security: ServerSecurity | undefined
}

/** Authenticates and authorizes requests before they reach a port's HTTP handlers. */
export class HttpGate {
  readonly #deps: HttpGateDeps
  readonly #access: PortAccess

  constructor(deps: HttpGateDeps, access: PortAccess) {
    this.#deps = deps
    this.#access = access
  }

  /** Returns the error response for a rejected request, or `undefined` if the request may be served. */
  async refuse(request: IncomingMessage, path: string): Promise<HttpAnswer | undefined> {
    const { method = 'GET', headers, socket } = request
    const claims = { method, path, headers, proof: this.#certificateOf(socket as TLSSocket) }
    const refusal = httpRefusal(claims, this.#access)
    if (refusal === undefined) return undefined
    try {
      // The token is checked last, because most requests need none and the check may have to wait for PD.
      const proven = (await this.#hasToken(headers)) ? this.#withToken(claims) : refusal
      return proven && refusalAnswer(proven)
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
      return textAnswer(503, `cannot verify the token: ${error.message}\n`)
    }
  }

  #withToken(claims: HttpClaims): HttpRefusal | undefined {
    return httpRefusal({ ...claims, proof: 'token' }, this.#access)
  }

  #certificateOf(socket: TLSSocket): Proof {
    const { security } = this.#deps
    const names = security?.commonNames(socket)
    if (security === undefined || names === undefined) return 'nothing'
    return security.isAllowed(names) ? 'certificate' : 'other-certificate'
  }

  async #hasToken({ authorization = '', cookie = '' }: IncomingMessage['headers']): Promise<boolean> {
    const { token, clock } = this.#deps
    const [, shown] = /^Bearer +(\S+)$/i.exec(authorization) ?? []
    if (shown !== undefined) return (await token.find((right) => isEqual(shown, right))) !== undefined
    if (!hasSessionCookie(cookie)) return false
    return (await token.find((right) => isSessionOf(right, cookie, clock.unixMs()))) !== undefined
  }
}

function refusalAnswer({ status, reason }: HttpRefusal): HttpAnswer {
  const answer = textAnswer(status, `${reason}\n`)
  return status === 401 ? { ...answer, headers: { 'www-authenticate': 'Bearer realm="stratakv"' } } : answer
}
