import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { checkArgument, type HttpAnswer, type HttpRequest, is } from '@stratakv/core'

/** Static files in memory. */
export interface Site {
  /** `undefined`: there is no file with this name. */
  answer(name: string, request: HttpRequest): HttpAnswer | undefined
}

const contentTypes: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
}

/**
 * Nothing comes from another site, no other site may show the pages in a frame, and no script runs that is written into a page. So even a
 * key that looks like HTML does no harm.
 */
export const securityHeaders = {
  'content-security-policy':
    "default-src 'self'; img-src 'self' data: blob:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
}

/** The build puts the pages beside the module that this file becomes a part of. */
const builtPages = fileURLToPath(new URL('site', import.meta.url))

export const siteCheck = is.implementing('Site', 'answer')

/** Reads the pages, less than 1 MiB. Browsers keep them and ask whether they have changed. A directory that does not exist has no files. */
export async function openSite(directory = builtPages): Promise<Site> {
  checkArgument('folder', directory, is.string)
  const names = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return []
    throw error
  })
  const files = new Map(
    await Promise.all(names.map(async (name) => [name, await openFile(join(directory, name))] as const)),
  )
  return {
    answer(name, { headers }) {
      const file = files.get(name)
      if (file === undefined) return undefined
      const isZipped = /\bgzip\b/.test(headers?.['accept-encoding'] ?? '')
      const { body, etag } = isZipped ? file.zipped : file.plain
      const contentType = contentTypes[extname(name)] ?? 'application/octet-stream'
      const sent = { ...securityHeaders, etag, vary: 'accept-encoding', 'cache-control': 'no-cache' }
      if (headers?.['if-none-match'] === etag) return { status: 304, contentType, body: '', headers: sent }
      return { status: 200, contentType, body, headers: isZipped ? { ...sent, 'content-encoding': 'gzip' } : sent }
    },
  }
}

/** A file in one form in which it is sent. */
interface SentFile {
  readonly body: Uint8Array
  /** Differs for each form, so that a browser never takes one for the other. */
  readonly etag: string
}

/** Compresses the file here, once, and not for each browser. */
async function openFile(path: string): Promise<{ readonly plain: SentFile; readonly zipped: SentFile }> {
  const body = await readFile(path)
  const hash = createHash('sha256').update(body).digest('base64url')
  return { plain: { body, etag: `"${hash}"` }, zipped: { body: await zip(body), etag: `"${hash}-gzip"` } }
}

const zip = promisify(gzip)
