// @module-tag slow
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { tableRows } from '../../../test/markdown-table.ts'
import { serveDashboardNode } from './dashboard-node.ts'

/** Parameter names that TiKV's endpoints use, and names that a file endpoint would use. */
const names = ['name', 'file', 'path', 'dir', 'id', 'key', 'seconds', 'full', 'type', 'page', 'token', 'jeprof']

/** Sends the path verbatim, because `fetch` and URL would normalize its dot segments. */
function textAt(address: string, path: string, method: string): Promise<string> {
  const [host, port] = address.split(':')
  return new Promise((resolve, reject) => {
    request({ host, port, path, method, headers: { 'content-type': 'application/json' } }, (response) => {
      let text = ''
      response.setEncoding('utf8').on('data', (part) => {
        text += part
      })
      response.on('end', () => resolve(text))
    })
      .once('error', reject)
      .end(method === 'GET' ? '' : JSON.stringify({ 'log.file.filename': path }))
  })
}

it('no HTTP parameter can read a file, as one could in TiKV (tikv#11161)', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-secret-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const secretFile = join(directory, 'secret')
  await writeFile(secretFile, 'secret contents')
  await using served = await serveDashboardNode({ 'dashboard.access': 'open' })
  const page = await readFile(join(import.meta.dirname, '../../../docs/compat.md'), 'utf8')
  const climbing = `../../../../../../../..${secretFile}`
  for (const [path, port] of tableRows(page, '## HTTP paths')) {
    const address = port === 'status' ? served.endpoints.status! : served.endpoints.pd
    for (const file of [secretFile, climbing]) {
      const query = names.map((name) => `${name}=${encodeURIComponent(file)}`).join('&')
      const named = path!.replaceAll(/{\w+}/g, encodeURIComponent(file))
      for (const target of [`${named}?${query}`, `${path}/${climbing}`]) {
        expect(await textAt(address, target, 'GET'), target).not.toContain('secret contents')
      }
    }
  }
  const rejected = await textAt(served.endpoints.status!, '/config', 'POST')
  expect(rejected).toContain('log.file.filename cannot be changed online')
})
