import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import type { ChannelSecurityOptions, HttpRequest, HttpResponse } from '@stratakv/core'
import type { GroupMember } from '@stratakv/pd-server'

export interface LeaderForwardingOptions {
  /**
   * This PD member's name. It is sent in the `pd-redirector` header, which tells the receiver not to forward the
   * request again.
   */
  readonly name: string
  readonly security?: ChannelSecurityOptions
}

const timeoutMs = 10_000

/** Forwards HTTP requests to the PD leader, as PD 6.1 does (pkg/apiutil/serverapi/middleware.go). */
export function createLeaderForwarder({ name, security }: LeaderForwardingOptions) {
  return async (request: HttpRequest, leader: GroupMember): Promise<HttpResponse> => {
    // Forward the raw query string, because it can contain binary keys, which `query` would corrupt by decoding them
    // as UTF-8.
    const { method, path, query, search = query.toString(), body } = request
    // Pass on the client's token, because the leader requires the same token as this member.
    const authorization = request.headers?.authorization
    const response = await sendHttpRequest({
      method,
      address: new URL(leader.clientUrls[0]!).host,
      path: search === '' ? path : `${path}?${search.replace(/^\?/, '')}`,
      json: body,
      headers: { 'pd-redirector': name, ...(authorization === undefined ? {} : { authorization }) },
      security,
      timeoutMs,
    })
    return { status: response.status, contentType: response.contentType, body: response.text }
  }
}
