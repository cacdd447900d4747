// Serves the files of one directory over HTTP on 127.0.0.1, for tests in a browser.
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { extname, join, normalize } from 'node:path'

const types = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
}

/**
 * @param {string} base the URL path of the directory, with both slashes
 * @returns {Promise<{ origin: string, close(): Promise<void> }>}
 */
export async function serveDirectory(directory, base = '/') {
  const server = createServer(async (request, response) => {
    const { pathname } = new URL(request.url, 'http://localhost')
    if (!pathname.startsWith(base)) return response.writeHead(404).end()
    try {
      // normalize() removes `..` that would lead out of the directory.
      const path = join(directory, normalize(decodeURIComponent(pathname.slice(base.length - 1))))
      const body = await readFile(path.endsWith('/') ? join(path, 'index.html') : path)
      response.writeHead(200, { 'content-type': types[extname(path)] ?? 'application/octet-stream' }).end(body)
    } catch {
      response.writeHead(404).end()
    }
  })
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  return {
    origin: `http://127.0.0.1:${server.address().port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(resolve)
        server.closeAllConnections()
      }),
  }
}
