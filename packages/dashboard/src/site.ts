import { createHash } from 'node:crypto'
import { extname } from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { HttpRequest, HttpResponse } from '@stratakv/core'

/** Static files in memory. */
export interface Site {
  /** Returns `undefined` if there is no such file. */
  respond(name: string, request: HttpRequest): HttpResponse | undefined
}

const contentTypes: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
}

/**
 * Security headers for all pages. They forbid external resources, framing and inline scripts, so that a stored key that
 * contains HTML cannot be used for cross-site scripting.
 */
export const securityHeaders = {
  'content-security-policy':
    "default-src 'self'; img-src 'self' data: blob:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
}

/**
 * Prepares static files for serving. Browsers cache and revalidate them.
 *
 * @param pages the text of each file by name. Default: the built pages, which are part of this package's JavaScript so
 * that bundlers include them.
 */
export async function openSite(pages?: Readonly<Record<string, string>>): Promise<Site> {
  const texts = Object.entries(pages ?? (await import('./built-pages.ts')).builtPages)
  const files = new Map(await Promise.all(texts.map(async ([name, text]) => [name, await encodeFile(text)] as const)))
  return {
    respond(name, { headers }) {
      const file = files.get(name)
      if (file === undefined) return undefined
      const acceptsGzip = /\bgzip\b/.test(headers?.['accept-encoding'] ?? '')
      const { body, etag } = acceptsGzip ? file.gzipped : file.plain
      const contentType = contentTypes[extname(name)] ?? 'application/octet-stream'
      const responseHeaders = { ...securityHeaders, etag, vary: 'accept-encoding', 'cache-control': 'no-cache' }
      if (headers?.['if-none-match'] === etag) return { status: 304, contentType, body: '', headers: responseHeaders }
      return {
        status: 200,
        contentType,
        body,
        headers: acceptsGzip ? { ...responseHeaders, 'content-encoding': 'gzip' } : responseHeaders,
      }
    },
  }
}

/** A file in one content encoding. */
interface EncodedFile {
  readonly body: Uint8Array
  /** Each encoding has its own ETag, so that caches never confuse the compressed and uncompressed bodies. */
  readonly etag: string
}

/** Compresses a file up front, so that it need not be compressed on every request. */
async function encodeFile(text: string): Promise<{ readonly plain: EncodedFile; readonly gzipped: EncodedFile }> {
  const body = Buffer.from(text)
  const hash = createHash('sha256').update(body).digest('base64url')
  return { plain: { body, etag: `"${hash}"` }, gzipped: { body: await gzipAsync(body), etag: `"${hash}-gzip"` } }
}

const gzipAsync = promisify(gzip)
