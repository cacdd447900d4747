import {
  AssertionError,
  type Clock,
  fromHex,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  InvalidHexError,
  jsonResponse,
  StrataError,
  textResponse,
} from '@stratakv/core'
import type { ComposedNode, EmbeddedClientApi } from '../composed-node.ts'
import { type DataRequest, parseDataRequest, parseKey, parseListRequest } from './data-request.ts'
import { DataRequestError } from './errors.ts'
import { describeKey, listKeys, readValue, writeKey } from './stored-data.ts'

/** Node properties that every data API response includes. */
interface DataCapabilities {
  /** The API version, which tells the page whether the cluster has keyspaces (API V2 only). */
  readonly api_version: string
  /** Whether the page may modify data (`dashboard.data-changes`). */
  readonly can_change: boolean
}

const pathPrefix = '/dashboard/api/data/'

/** Timeout of a Data page request, so that a request to a leaderless region does not hang. */
const requestTimeoutMs = 10_000

/**
 * Serves the API of the dashboard's Data page, reading from all stores through the embedded client. Keys are
 * hex-encoded in requests and responses.
 *
 * - `GET keys?mode=raw&start=&end=&limit=` lists keys.
 * - `GET key?mode=txn&key=` returns a key's details.
 * - `GET value?mode=raw&key=` downloads the full value.
 * - `PUT key` with the JSON body `{"value": "00ff"}`, and `DELETE key`, modify a key if `dashboard.data-changes` is
 *   enabled.
 */
export function createDataHandler(node: ComposedNode): HttpHandler {
  return (request) => (request.path.startsWith(pathPrefix) ? handleData(node, request) : undefined)
}

async function handleData(node: ComposedNode, request: HttpRequest): Promise<HttpResponse | undefined> {
  const route = request.path.slice(pathPrefix.length)
  if (!['keys', 'key', 'value'].includes(route)) return undefined
  const deadline = createDeadline(node.clock, request.signal)
  try {
    const target = parseDataRequest(request.query)
    const client = target.keyspace === undefined ? node : await node.keyspace(target.keyspace)
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      return route === 'key'
        ? await handleWrite(node, client, target, request, deadline.signal)
        : textResponse(405, 'method not allowed: use GET\n')
    }
    if (route === 'value') return await handleDownload(client, target, request, deadline.signal)
    const result =
      route === 'keys'
        ? await listKeys(client, parseListRequest(request.query), deadline.signal)
        : await describeKey(client, target, parseKey(request.query), deadline.signal)
    return jsonResponse(200, { ...capabilitiesOf(node), ...result })
  } catch (error) {
    if (deadline.signal.aborted)
      return textResponse(504, `the stores did not respond within ${requestTimeoutMs / 1000} s\n`)
    if (error instanceof DataRequestError) return textResponse(400, `${error.message}\n`)
    // The stores rejected the request or are unreachable. The page displays the reason.
    if (error instanceof StrataError && !(error instanceof AssertionError))
      return textResponse(502, `${error.message}\n`)
    throw error
  } finally {
    deadline.cancel()
  }
}

function capabilitiesOf({ storage, liveConfig }: ComposedNode): DataCapabilities {
  return { api_version: storage.apiVersion.name, can_change: liveConfig.current['dashboard.data-changes'] }
}

async function handleDownload(
  client: EmbeddedClientApi,
  target: DataRequest,
  { query }: HttpRequest,
  signal: AbortSignal,
): Promise<HttpResponse> {
  const value = await readValue(client, target, parseKey(query), signal)
  if (value === undefined) return textResponse(404, 'the key has no value\n')
  // Always served as an attachment, because the value could be HTML with scripts that the browser would run.
  const headers = { 'content-disposition': 'attachment; filename="value.bin"' }
  return { status: 200, contentType: 'application/octet-stream', body: value, headers }
}

async function handleWrite(
  node: ComposedNode,
  client: EmbeddedClientApi,
  target: DataRequest,
  { method, query, body }: HttpRequest,
  signal: AbortSignal,
): Promise<HttpResponse> {
  if (method !== 'PUT' && method !== 'DELETE') return textResponse(405, 'method not allowed: use GET, PUT or DELETE\n')
  if (!capabilitiesOf(node).can_change) {
    return textResponse(403, 'the dashboard is read-only: set dashboard.data-changes = true to modify data\n')
  }
  await writeKey(client, target, parseKey(query), method === 'DELETE' ? undefined : parseValue(body), signal)
  return jsonResponse(200, {})
}

function parseValue(body: string): Uint8Array {
  try {
    return fromHex((JSON.parse(body) as { readonly value: string }).value)
  } catch (cause) {
    if (cause instanceof SyntaxError || cause instanceof TypeError || cause instanceof InvalidHexError) {
      throw new DataRequestError('send a JSON object such as {"value": "00ff"}', { cause })
    }
    throw cause
  }
}

/** Aborts after `requestTimeoutMs`, or when the client disconnects. */
function createDeadline(
  clock: Clock,
  clientSignal: AbortSignal | undefined,
): { readonly signal: AbortSignal; cancel(): void } {
  const timeout = new AbortController()
  const timer = clock.after(requestTimeoutMs, () => timeout.abort())
  return {
    signal: clientSignal === undefined ? timeout.signal : AbortSignal.any([timeout.signal, clientSignal]),
    cancel: () => timer.cancel(),
  }
}
