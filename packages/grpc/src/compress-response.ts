import { promisify } from 'node:util'
import { constants, gzip, gzipSync } from 'node:zlib'
import { type HttpResponse, KiB, MiB } from '@stratakv/core'

/** Responses up to this size are sent uncompressed. */
const compressionThresholdBytes = KiB(4)

/**
 * Only larger responses are compressed on the libuv thread pool. A hung disk can occupy all its threads, and `/metrics`
 * must still respond.
 */
const maxSyncBytes = MiB(1)
/** Higher compression levels take several times as long for little gain. */
const gzipOptions = { level: constants.Z_BEST_SPEED }
const gzipAsync = promisify(gzip)

/**
 * Compresses a large text response if the client accepts gzip, as browsers and Prometheus do. For example, a five-week
 * Key Visualizer heatmap is 10 MB uncompressed.
 *
 * @param acceptEncoding the request's `accept-encoding` header
 */
export async function compressResponse(response: HttpResponse, acceptEncoding = ''): Promise<HttpResponse> {
  const { body, contentType, headers } = response
  const isText = /^(text\/|application\/json\b)/.test(contentType)
  if (
    !isText ||
    body.length <= compressionThresholdBytes ||
    headers?.['content-encoding'] ||
    !acceptsGzip(acceptEncoding)
  )
    return response
  return {
    ...response,
    body: body.length <= maxSyncBytes ? gzipSync(body, gzipOptions) : await gzipAsync(body, gzipOptions),
    headers: { ...headers, 'content-encoding': 'gzip', vary: 'accept-encoding' },
  }
}

/** A weight of `q=0` means that gzip is not acceptable. */
function acceptsGzip(acceptEncoding: string): boolean {
  return acceptEncoding
    .split(',')
    .some((coding) => /^\s*gzip\s*(;|$)/.test(coding) && !/;\s*q=0(\.0*)?\s*$/.test(coding))
}
