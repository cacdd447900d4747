import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { checkArgument, type HttpRequest, type HttpResponse, is } from '@stratakv/core'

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

/** The build puts the pages in a directory next to the bundle that contains this module. */
const defaultSiteDirectory = fileURLToPath(new URL('site', import.meta.url))

export const siteCheck = is.implementing('Site', 'respond')

/**
 * Loads the pages (less than 1 MiB) into memory. Browsers cache and revalidate them. A missing directory yields an
 * empty site.
 */
export async function openSite(directory = defaultSiteDirectory): Promise<Site> {
  checkArgument('directory', directory, is.string)
  const names = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return []
    throw error
  })
  const files = new Map(
    await Promise.all(names.map(async (name) => [name, await loadFile(join(directory, name))] as const)),
  )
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

/** Reads a file and compresses it up front, so that it need not be compressed on every request. */
async function loadFile(path: string): Promise<{ readonly plain: EncodedFile; readonly gzipped: EncodedFile }> {
  const body = await readFile(path)
  const hash = createHash('sha256').update(body).digest('base64url')
  return { plain: { body, etag: `"${hash}"` }, gzipped: { body: await gzipAsync(body), etag: `"${hash}-gzip"` } }
}

const gzipAsync = promisify(gzip)
