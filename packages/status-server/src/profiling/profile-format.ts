import type { HttpRequest } from '@stratakv/core'

/**
 * How a profile is sent:
 *
 * - `image`: a flame graph in SVG.
 * - `pprof`: a gzipped message of profile.proto.
 * - `unzipped`: the same message without gzip.
 */
export type ProfileFormat = 'image' | 'pprof' | 'unzipped'

/**
 * Selects the format that a client can read, so that all clients can use the same URL:
 *
 * - TiKV's tools send `Content-Type: application/protobuf` with their GET request and expect an uncompressed response.
 * - `go tool pprof`, Pyroscope and other Go programs send no `Accept` header.
 * - Browsers accept images and HTML.
 *
 * @param defaultFormat for clients that accept any type, such as curl
 */
export function negotiateProfileFormat(
  headers: HttpRequest['headers'] = {},
  defaultFormat: ProfileFormat,
): ProfileFormat {
  const { accept = '', 'content-type': type = '' } = headers
  if (type.startsWith('application/protobuf')) return 'unzipped'
  if (/\btext\/html\b|\bimage\//.test(accept)) return 'image'
  return accept.includes('*/*') ? defaultFormat : 'pprof'
}
