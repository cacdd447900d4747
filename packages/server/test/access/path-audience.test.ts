import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tableRows } from '../../../../test/markdown-table.ts'
import { audienceOf } from '../../src/access/path-audience.ts'

const page = (name: string) => readFileSync(join(import.meta.dirname, '../../../../docs', name), 'utf8')

it('every served path has an access rule', () => {
  const paths = tableRows(page('compat.md'), '## HTTP paths').map(([path]) => path!)
  expect(paths.length).toBeGreaterThan(50)
  const without = paths.filter((path) => !audienceOf('GET', path) || !audienceOf('POST', path))
  expect(without).toEqual([])
  expect(audienceOf('GET', '/a-new-path')).toBeUndefined()
})

it('the guide documents the access rule of each kind of path', () => {
  const words = { anyone: 'anyone', scrapers: 'anyone', operators: 'operators', 'pd-clients': 'clients' }
  const rows = tableRows(page('guides/access.md'), '## Access rules')
  expect(rows.length).toBeGreaterThan(5)
  for (const [path, reading, changing] of rows) {
    const reported = ['GET', 'POST'].map((method) => words[audienceOf(method, path!)!])
    expect([path, ...reported]).toEqual([path, reading, changing])
  }
})

it('no alternative spelling of a path bypasses its rule', () => {
  for (const path of ['/locks/', '//locks', '/Locks', '/locks/x', '/dashboard/API/pd/regions', '/metrics/../locks']) {
    expect(['operators', 'anyone', undefined], path).toContain(audienceOf('GET', path))
  }
  expect(audienceOf('GET', '/metrics/x')).toBeUndefined()
  expect(audienceOf('GET', '/dashboard/%61pi/pd/regions')).toBe('operators')
  expect(audienceOf('POST', '/metrics')).toBe('operators')
  expect(audienceOf('POST', '/dashboard/api/x')).toBe('operators')
})
