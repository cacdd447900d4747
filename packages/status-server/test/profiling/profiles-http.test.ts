import type { HttpResponse } from '@stratakv/core'
import { routeHandler } from '@stratakv/grpc/http-router'
import type { ContinuousProfiler, ProfileEntry, Profiles } from '@stratakv/profiler'
import { expect, it } from 'vitest'
import { profilesRoutes } from '../../src/profiling/profiles-http.ts'
import { serveStatusNode } from '../status-node.ts'

const entry: ProfileEntry = {
  kind: 'activity',
  thread: 'main',
  unixMs: 60_000,
  durationMs: 0,
  state: 'finished',
  byteCount: 4,
}

async function request(target: string, method = 'GET'): Promise<HttpResponse | undefined> {
  const { pathname: path, searchParams: query } = new URL(target, 'http://node')
  const profiles: Profiles = {
    list: async (given) => [{ ...entry, reason: JSON.stringify(given) }],
    read: async (given) => {
      return given.unixMs === entry.unixMs ? new TextEncoder().encode(JSON.stringify(given)) : undefined
    },
    covering: async () => [entry, { ...entry, unixMs: 1 }, entry],
    merged: async (given) => (given.to > 5 ? new TextEncoder().encode(JSON.stringify(given)) : undefined),
  }
  const get = async () => ({ profiles }) as ContinuousProfiler
  const handle = routeHandler(profilesRoutes(() => ({ sharedWith: undefined, get })))
  return handle({ method, path, query, body: '' })
}

it('lists the profiles that match the parameters', async () => {
  const chosen = async (query: string) => {
    const { body } = (await request(`/profiles${query}`))!
    const { profiles } = JSON.parse(body as string) as { profiles: ProfileEntry[] }
    return JSON.parse(profiles[0]!.reason!)
  }
  expect(await chosen('')).toEqual({})
  expect(await chosen('?from=0&to=5&kind=cpu&thread=flush')).toEqual({ from: 0, to: 5, kind: 'cpu', thread: 'flush' })
})

it('returns one profile, or an error', async () => {
  const found = await request('/profiles/data?kind=activity&thread=main&at=60000&duration=0')
  expect(found).toMatchObject({ status: 200, contentType: 'text/plain; charset=utf-8' })
  expect(JSON.parse(new TextDecoder().decode(found!.body as Uint8Array))).toEqual({
    kind: 'activity',
    thread: 'main',
    unixMs: 60_000,
    durationMs: 0,
  })
  expect((await request('/profiles/data?kind=cpu&thread=main&at=1&duration=0'))?.status).toBe(404)
  for (const wrong of [
    '/profiles?from=yesterday',
    '/profiles?kind=mutex',
    '/profiles/data?kind=cpu',
    '/profiles?to=-1',
  ]) {
    expect((await request(wrong))?.status, wrong).toBe(400)
  }
  expect((await request('/profiles', 'POST'))?.status).toBe(405)
  expect(await request('/profiles/other')).toBeUndefined()
})

it('merges the profiles of a time range', async () => {
  const found = await request('/profiles/merged?from=0&to=9&kind=heap&thread=main')
  expect(JSON.parse(new TextDecoder().decode(found!.body as Uint8Array))).toEqual({
    from: 0,
    to: 9,
    kind: 'heap',
    thread: 'main',
  })
  expect((await request('/profiles/merged?from=0&to=5'))?.status).toBe(404)
  expect((await request('/profiles/merged?from=0'))?.status).toBe(400)
  expect((await request('/profiles/merged?from=0&to=9&kind=activity'))?.status).toBe(400)
})

it('concatenates the profiles of a time range, skipping deleted ones', async () => {
  const { body } = (await request('/profiles/files?from=0&to=9&kind=heap'))!
  const file = new TextEncoder().encode(JSON.stringify(entry))
  expect(body).toEqual(Uint8Array.of(0, 0, 0, file.length, ...file, 0, 0, 0, file.length, ...file))
  expect((await request('/profiles/files?from=0'))?.status).toBe(400)
})

it('an embedded node reports that it keeps no profiles', async () => {
  await using served = await serveStatusNode()
  const none = await fetch(`http://${served.endpoints.status}/profiles`)
  expect([none.status, await none.text()]).toEqual([501, expect.stringContaining('keeps no profiles')])
})
