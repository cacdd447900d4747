import { type HttpAnswer, StrataError } from '@stratakv/core'
import type { ClusterAccess } from '@stratakv/dashboard'
import type { ChannelSecurityOptions } from '@stratakv/grpc/channel'
import type { ClusterToken } from './access/cluster-token.ts'
import { callHttp, type HttpCall } from './pd-http/http-call.ts'
import type { PdHttp } from './pd-http/pd-http.ts'

/** A store has no status port, so nobody can ask it over HTTP. */
export class NoStatusPortError extends StrataError {
  readonly code = 'SERVER_NO_STATUS_PORT'
  readonly storeId: number
  constructor(storeId: number) {
    super(`store ${storeId} has no status port: set server.status-addr there`)
    this.storeId = storeId
  }
}

/** The placement driver does not say where a store is. */
export class StoreNotFoundError extends StrataError {
  readonly code = 'SERVER_STORE_NOT_FOUND'
  readonly storeId: number
  constructor(storeId: number, answer: string) {
    super(`the placement driver does not know where store ${storeId} is: ${answer.trim()}`)
    this.storeId = storeId
  }
}

/** How a node reaches the others. */
export interface NodeClusterAccess extends ClusterAccess {
  /** Sends `body` as JSON to the status port of a store, with the rights of an operator. */
  changeStore(storeId: number, path: string, body: unknown, signal?: AbortSignal): Promise<HttpAnswer>
}

export interface ClusterAccessDeps {
  readonly askPlacementDriver: ClusterAccess['askPlacementDriver']
  /** Opens the status ports of stores that other machines can reach. */
  readonly token: ClusterToken
  /** Absent: without TLS. */
  readonly security?: ChannelSecurityOptions
}

/** A store that does not answer within this time counts as away. */
const maxAnswerMs = 5000
/** A busy store needs some seconds to read the profiles of hours, or to add them up. */
const maxProfilesMs = 60_000

/** Reaches the placement driver and the status ports of all stores over HTTP, with the certificate of this node and the cluster's token. */
export function clusterAccess({ askPlacementDriver, token, security }: ClusterAccessDeps): NodeClusterAccess {
  const callStore = async (
    storeId: number,
    call: Pick<HttpCall, 'method' | 'path' | 'body' | 'signal'>,
  ): Promise<HttpAnswer> => {
    const found = await askPlacementDriver(`/pd/api/v1/store/${storeId}`, call.signal)
    const text = textOf(found)
    if (found.status !== 200) throw new StoreNotFoundError(storeId, text)
    const { store } = JSON.parse(text) as { readonly store: { readonly status_address?: string } }
    if (!store.status_address) throw new NoStatusPortError(storeId)
    const headers = { authorization: `Bearer ${await token.current()}` }
    const timeoutMs = call.path.startsWith('/profiles/') ? maxProfilesMs : maxAnswerMs
    const reply = await callHttp({ ...call, address: store.status_address, headers, security, timeoutMs })
    return { status: reply.status, contentType: reply.contentType, body: reply.body }
  }
  return {
    askPlacementDriver,
    askStore: (storeId, path, signal) => callStore(storeId, { method: 'GET', path, signal }),
    changeStore: (storeId, path, body, signal) => callStore(storeId, { method: 'POST', path, body, signal }),
  }
}

/** The body of an answer as text. */
export function textOf({ body }: Pick<HttpAnswer, 'body'>): string {
  return typeof body === 'string' ? body : new TextDecoder().decode(body)
}

/** Asks the placement driver over the network. */
export function askingOver(pd: PdHttp): ClusterAccess['askPlacementDriver'] {
  return async (path, signal) => {
    const { status, text } = await pd.ask(path, signal)
    return { status, contentType: 'application/json', body: text }
  }
}
