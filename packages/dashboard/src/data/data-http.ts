import {
  AssertionError,
  type Clock,
  type HttpRequest,
  type HttpResponse,
  type HttpRoute,
  jsonResponse,
  StrataError,
  textResponse,
} from '@stratakv/core'
import { fromHex } from '@stratakv/core/internal'
import type { EmbeddedClientApi, Store } from '@stratakv/server'
import * as v from 'valibot'
import { DashboardError } from '../dashboard-error.ts'
import type { StoredRecord } from '../notation/value-text.ts'
import { type DataRequest, parseDataRequest, parseKey, parseListRequest } from './data-request.ts'
import { describeKey, listKeys, readValue, writeKey } from './stored-data.ts'

/** Node properties that every data API response includes. */
interface DataCapabilities {
  /** The API version, which tells the page whether the cluster has keyspaces (API V2 only). */
  readonly api_version: string
  /** Whether the page may modify data (`dashboard.data-changes`). */
  readonly can_change: boolean
}

export interface DataDeps {
  readonly clock: Clock
  readonly store: Store
  /** Returns `dashboard.data-changes`. */
  readonly canChange: () => boolean
}

type DataHandler = (
  client: EmbeddedClientApi,
  target: DataRequest,
  request: HttpRequest,
  signal: AbortSignal,
) => Promise<HttpResponse>

/** Timeout of a Data page request, so that a request to a leaderless region does not hang. */
const requestTimeoutMs = 10_000

/**
 * Serves the API of the dashboard's Data page, reading from all stores through the embedded client. Keys are
 * hex-encoded in requests and responses.
 *
 * - `GET keys?mode=txn&start=&end=&limit=` lists keys. The mode is `txn` (the default) or `raw`.
 * - `GET key?mode=txn&key=` returns a key's details.
 * - `GET value?mode=raw&key=` downloads the full value.
 * - `PUT key` with the JSON body `{"value": "00ff"}`, and `DELETE key`, modify a key if `dashboard.data-changes` is
 *   enabled. For a transactional tuple key, the body may also have `expires_at_ms`.
 */
export function dataRoutes(deps: DataDeps): HttpRoute[] {
  const route = (method: HttpRoute['method'], name: string, handler: DataHandler): HttpRoute => ({
    method,
    path: `/dashboard/api/data/${name}`,
    handle: (request) => handleData(deps, request, handler),
  })

  const withCapabilities = (result: object) => {
    const capabilities: DataCapabilities = {
      api_version: deps.store.apiVersion.name,
      can_change: deps.canChange(),
    }
    return jsonResponse(200, { ...capabilities, ...result })
  }

  const write: DataHandler = async (client, target, { method, query, body }, signal) => {
    if (!deps.canChange())
      return textResponse(403, 'the dashboard is read-only: set dashboard.data-changes = true to modify data\n')
    await writeKey(client, target, parseKey(query), method === 'DELETE' ? undefined : parseRecord(body), signal)
    return jsonResponse(200, {})
  }

  return [
    route('GET', 'keys', async (client, _, { query }, signal) =>
      withCapabilities(await listKeys(client, parseListRequest(query), signal)),
    ),
    route('GET', 'key', async (client, target, { query }, signal) =>
      withCapabilities(await describeKey(client, target, parseKey(query), signal)),
    ),
    route('GET', 'value', handleDownload),
    route('PUT', 'key', write),
    route('DELETE', 'key', write),
  ]
}

async function handleData(
  { clock, store }: DataDeps,
  request: HttpRequest,
  handler: DataHandler,
): Promise<HttpResponse> {
  const deadline = createDeadline(clock, request.signal)
  try {
    const target = parseDataRequest(request.query)
    const client = target.keyspace === undefined ? store.client : await store.keyspace(target.keyspace)
    return await handler(client, target, request, deadline.signal)
  } catch (error) {
    if (deadline.signal.aborted)
      return textResponse(504, `the stores did not respond within ${requestTimeoutMs / 1000} s\n`)
    if (error instanceof DashboardError && error.code === 'SERVER_DATA_REQUEST')
      return textResponse(400, `${error.message}\n`)
    // The stores rejected the request or are unreachable. The page displays the reason.
    if (error instanceof StrataError && !(error instanceof AssertionError))
      return textResponse(502, `${error.message}\n`)
    throw error
  } finally {
    deadline.cancel()
  }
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

const valueBody = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    value: v.pipe(v.string(), v.regex(/^([0-9a-f]{2})*$/i)),
    expires_at_ms: v.optional(v.pipe(v.number(), v.safeInteger(), v.minValue(1))),
  }),
)

function parseRecord(body: string): StoredRecord {
  const { success, output } = v.safeParse(valueBody, body)
  if (!success)
    throw new DashboardError('SERVER_DATA_REQUEST', 'the body must be JSON with a hex value, such as {"value": "00ff"}')
  return { value: fromHex(output.value), expiresAtMs: output.expires_at_ms }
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
