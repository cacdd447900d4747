import { gunzipSync } from 'node:zlib'
import { type HttpHandler, jsonResponse, textResponse } from '@stratakv/core'
import { routeHandler } from '@stratakv/grpc/http-router'
import { describe, expect, it } from 'vitest'
import type { ClusterAccess } from '../src/cluster-access.ts'
import { dashboardRoutes } from '../src/dashboard-http.ts'
import { openSite, type Site } from '../src/site.ts'

/** Echoes each request. */
const echo: ClusterAccess = {
  requestPlacementDriver: async (path) => jsonResponse(200, { pd: path }),
  requestStore: async (storeId, path) => jsonResponse(200, { storeId, path }),
  callStore: () => expect.unreachable('the proxy only reads'),
}

function dashboardHttp(cluster: ClusterAccess, site?: Site): HttpHandler {
  const { routes, index } = dashboardRoutes(cluster, site)
  return routeHandler([...routes, { method: 'GET', path: '/dashboard/', handle: index }])
}

async function get(handle: HttpHandler, target: string, headers: Record<string, string> = {}, method = 'GET') {
  const { pathname, searchParams, search } = new URL(target, 'http://node')
  const response = await handle({ method, path: pathname, query: searchParams, search, body: '', headers })
  return response && { ...response, text: String(response.body) }
}

describe('the pages', () => {
  it('are served with headers that block third-party scripts', async () => {
    const handle = dashboardHttp(echo, await openSite({ 'index.html': '<p>', 'dashboard.js': 'go()' }))
    const page = await get(handle, '/dashboard/')
    expect(page).toMatchObject({ status: 200, text: '<p>', contentType: 'text/html; charset=utf-8' })
    expect(page?.headers?.['content-security-policy']).toContain("default-src 'self'")
    expect(await get(handle, '/dashboard/dashboard.js')).toMatchObject({ text: 'go()' })
    expect(await get(handle, '/dashboard')).toMatchObject({ status: 308, headers: { location: 'dashboard/' } })
  })

  it('are not sent again to a browser that has cached them', async () => {
    const handle = dashboardHttp(echo, await openSite({ 'index.html': '<p>' }))
    const etag = (await get(handle, '/dashboard/'))!.headers!.etag!
    expect(await get(handle, '/dashboard/', { 'if-none-match': etag })).toMatchObject({ status: 304, text: '' })
  })

  it('are compressed for browsers that accept gzip', async () => {
    const text = 'go()\n'.repeat(1000)
    const handle = dashboardHttp(echo, await openSite({ 'dashboard.js': text }))
    const plain = (await get(handle, '/dashboard/dashboard.js'))!
    const zipped = (await get(handle, '/dashboard/dashboard.js', { 'accept-encoding': 'gzip, deflate, br' }))!
    expect([plain.text, plain.headers!['content-encoding']]).toEqual([text, undefined])
    expect(zipped.headers).toMatchObject({ 'content-encoding': 'gzip', vary: 'accept-encoding' })
    expect(gunzipSync(zipped.body as Uint8Array).toString()).toBe(text)
    expect(zipped.body.length).toBeLessThan(100)
    expect(zipped.headers!.etag).not.toBe(plain.headers!.etag)
  })

  it('are the only files that are served', async () => {
    const handle = dashboardHttp(echo, await openSite({ 'index.html': '<p>' }))
    for (const name of ['../site.ts', '%2e%2e/site.ts', '/etc/passwd', 'missing.js']) {
      expect(await get(handle, `/dashboard/${name}`), name).toBeUndefined()
    }
    expect(await get(handle, '/metrics')).toBeUndefined()
    expect(await get(handle, '/dashboard/', {}, 'POST')).toMatchObject({ status: 405 })
  })

  it('explain how to build them when they are missing', async () => {
    expect(await get(dashboardHttp(echo, await openSite({})), '/dashboard/')).toMatchObject({
      status: 404,
      text: 'the dashboard assets are not built: run `npm run build`\n',
    })
  })
})

describe('the API paths', () => {
  it('proxy to PD and the stores', async () => {
    const handle = dashboardHttp(echo)
    const response = async (path: string) => JSON.parse((await get(handle, `/dashboard/api/${path}`))!.text)
    expect(await response('pd/region/key/a%2Fb?x=%ff')).toEqual({ pd: '/pd/api/v1/region/key/a%2Fb?x=%ff' })
    expect(await response('stores/3/locks')).toEqual({ storeId: 3, path: '/locks' })
    expect(await response('keyvisual/heatmaps?type=read_keys')).toEqual({
      pd: '/pd/api/v1/keyvisual/heatmaps?type=read_keys',
    })
  })

  it('read data from a store that is up', async () => {
    const store = (id: number, state_name: string, status_address?: string) => ({
      store: { id, state_name, status_address },
    })
    const stores = [store(1, 'Down', 'a:1'), store(2, 'Up'), store(3, 'Up', 'c:1')]
    const handle = dashboardHttp({ ...echo, requestPlacementDriver: async () => jsonResponse(200, { stores }) })
    const { text } = (await get(handle, '/dashboard/api/data/keys?start=00'))!
    expect(JSON.parse(text)).toEqual({ storeId: 3, path: '/dashboard/api/data/keys?start=00' })
    expect(await get(handle, '/dashboard/api/data/other')).toBeUndefined()
  })

  it('expose no other store paths', async () => {
    const handle = dashboardHttp(echo)
    for (const path of ['stores/3/faults', 'stores/3/../../x', 'stores/x/locks', 'stores/3', 'stores', 'pd', '']) {
      expect(await get(handle, `/dashboard/api/${path}`), path).toBeUndefined()
    }
  })

  it('report that an upstream PD has no Key Visualizer', async () => {
    const pages = dashboardHttp({
      ...echo,
      requestPlacementDriver: async () => textResponse(404, '404 page not found\n'),
    })
    const response = await get(pages, '/dashboard/api/keyvisual/heatmaps')
    expect(response).toMatchObject({ status: 404, text: "Key Visualizer requires StrataKV's PD\n" })
  })

  it('report an unreachable target', async () => {
    const away = async () => {
      throw new Error('connect ECONNREFUSED')
    }
    const handle = dashboardHttp({ ...echo, requestPlacementDriver: away, requestStore: away })
    expect(await get(handle, '/dashboard/api/pd/stores')).toMatchObject({ status: 502, text: 'connect ECONNREFUSED\n' })
  })
})
