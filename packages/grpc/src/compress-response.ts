import { promisify } from 'node:util'
import { constants, gzip } from 'node:zlib'
import { type HttpResponse, KiB } from '@stratakv/core'

/** Responses up to this size are sent uncompressed. */
const compressionThresholdBytes = KiB(4)

/** Runs on the libuv thread pool, so it does not block the event loop. */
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
    // Higher compression levels take several times as long for little gain.
    body: await gzipAsync(body, { level: constants.Z_BEST_SPEED }),
    headers: { ...headers, 'content-encoding': 'gzip', vary: 'accept-encoding' },
  }
}

/** A weight of `q=0` means that gzip is not acceptable. */
function acceptsGzip(acceptEncoding: string): boolean {
  return acceptEncoding
    .split(',')
    .some((coding) => /^\s*gzip\s*(;|$)/.test(coding) && !/;\s*q=0(\.0*)?\s*$/.test(coding))
}
