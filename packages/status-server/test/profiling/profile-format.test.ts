import { expect, it } from 'vitest'
import { negotiateProfileFormat } from '../../src/profiling/profile-format.ts'

it('selects the format that each client can read', () => {
  const browser = 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8'
  const clients: [string, Parameters<typeof negotiateProfileFormat>[0], string][] = [
    ['go tool pprof and Pyroscope', { 'user-agent': 'Go-http-client/1.1', 'accept-encoding': 'gzip' }, 'pprof'],
    ['NgMonitoring and TiDB Dashboard', { 'content-type': 'application/protobuf' }, 'unzipped'],
    ['a browser', { accept: browser }, 'image'],
    ['an image in a page', { accept: 'image/avif,image/webp,*/*;q=0.8' }, 'image'],
    ['a client that wants raw bytes', { accept: 'application/octet-stream' }, 'pprof'],
  ]
  for (const [client, headers, form] of clients) {
    expect([client, negotiateProfileFormat(headers, 'image'), negotiateProfileFormat(headers, 'pprof')]).toEqual([
      client,
      form,
      form,
    ])
  }
  expect(negotiateProfileFormat({ accept: '*/*' }, 'image')).toBe('image')
  expect(negotiateProfileFormat({ accept: '*/*' }, 'pprof')).toBe('pprof')
})
