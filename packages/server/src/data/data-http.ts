import {
  AssertionError,
  type Clock,
  fromHex,
  type HttpAnswer,
  type HttpHandler,
  type HttpRequest,
  InvalidHexError,
  jsonAnswer,
  StrataError,
  textAnswer,
} from '@stratakv/core'
import type { ComposedNode, EmbeddedCalls } from '../composed-node.ts'
import { type DataRequest, dataRequestOf, keyOf, listRequestOf } from './data-request.ts'
import { DataRequestError } from './errors.ts'
import { changeKey, describeKey, type KeyList, type KeyReport, listKeys, readValue } from './stored-data.ts'

/** Node properties that every data API response includes. */
interface DataTerms {
  /** Clusters with API V2 have keyspaces. */
  readonly api_version: string
  /** `dashboard.data-changes` */
  readonly can_change: boolean
}

/** The body of `GET /dashboard/api/data/keys`. */
export type KeyListReport = DataTerms & KeyList
/** The body of `GET /dashboard/api/data/key`. */
export type KeyDetailReport = DataTerms & KeyReport

const root = '/dashboard/api/data/'

/** Keeps requests to a leaderless region from hanging forever. */
const maxAnswerMs = 10_000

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
export function dataHttp(node: ComposedNode): HttpHandler {
  return (request) => (request.path.startsWith(root) ? answerData(node, request) : undefined)
}

async function answerData(node: ComposedNode, request: HttpRequest): Promise<HttpAnswer | undefined> {
  const name = request.path.slice(root.length)
  if (!['keys', 'key', 'value'].includes(name)) return undefined
  const limit = timeLimit(node.clock, request.signal)
  try {
    const about = dataRequestOf(request.query)
    const calls = about.keyspace === undefined ? node : await node.keyspace(about.keyspace)
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      return name === 'key'
        ? await change(node, calls, about, request, limit.signal)
        : textAnswer(405, 'method not allowed: use GET\n')
    }
    if (name === 'value') return await download(calls, about, request, limit.signal)
    const found =
      name === 'keys'
        ? await listKeys(calls, listRequestOf(request.query), limit.signal)
        : await describeKey(calls, about, keyOf(request.query), limit.signal)
    return jsonAnswer(200, { ...termsOf(node), ...found })
  } catch (error) {
    if (limit.signal.aborted) return textAnswer(504, `the stores did not respond within ${maxAnswerMs / 1000} s\n`)
    if (error instanceof DataRequestError) return textAnswer(400, `${error.message}\n`)
    // The stores rejected the request or are unreachable. The page displays the reason.
    if (error instanceof StrataError && !(error instanceof AssertionError)) return textAnswer(502, `${error.message}\n`)
    throw error
  } finally {
    limit.end()
  }
}

function termsOf({ storage, liveConfig }: ComposedNode): DataTerms {
  return { api_version: storage.apiVersion.name, can_change: liveConfig.current['dashboard.data-changes'] }
}

async function download(
  calls: EmbeddedCalls,
  about: DataRequest,
  { query }: HttpRequest,
  signal: AbortSignal,
): Promise<HttpAnswer> {
  const value = await readValue(calls, about, keyOf(query), signal)
  if (value === undefined) return textAnswer(404, 'the key has no value\n')
  // Always a download, because the value could be HTML with scripts.
  const headers = { 'content-disposition': 'attachment; filename="value.bin"' }
  return { status: 200, contentType: 'application/octet-stream', body: value, headers }
}

async function change(
  node: ComposedNode,
  calls: EmbeddedCalls,
  about: DataRequest,
  { method, query, body }: HttpRequest,
  signal: AbortSignal,
): Promise<HttpAnswer> {
  if (method !== 'PUT' && method !== 'DELETE') return textAnswer(405, 'method not allowed: use GET, PUT or DELETE\n')
  if (!termsOf(node).can_change) {
    return textAnswer(403, 'the dashboard is read-only: set dashboard.data-changes = true to modify data\n')
  }
  await changeKey(calls, about, keyOf(query), method === 'DELETE' ? undefined : newValue(body), signal)
  return jsonAnswer(200, {})
}

function newValue(body: string): Uint8Array {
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
function timeLimit(clock: Clock, gone: AbortSignal | undefined): { readonly signal: AbortSignal; end(): void } {
  const late = new AbortController()
  const timer = clock.after(maxAnswerMs, () => late.abort())
  return {
    signal: gone === undefined ? late.signal : AbortSignal.any([late.signal, gone]),
    end: () => timer.cancel(),
  }
}
