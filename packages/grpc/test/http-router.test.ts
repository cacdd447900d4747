import { type HttpRoute, textResponse } from '@stratakv/core'
import { HttpRouter, routeHandler } from '@stratakv/grpc/http-router'
import { expect, it } from 'vitest'

const route = (method: HttpRoute['method'], path: string): HttpRoute => ({
  method,
  path,
  handle: ({ params }) => textResponse(200, `${method} ${path} ${JSON.stringify(params)}`),
})
const routes = [
  route('GET', '/keys/first'),
  route('GET', '/keys/:key'),
  route('DELETE', '/keys/:key'),
  route('GET', '/region/:id{[0-9]+}'),
  route('ALL', '/pd/*'),
]
const router = new HttpRouter(routes)

it('chooses the first route that matches', () => {
  expect(router.find('GET', '/keys/first')?.route).toBe(routes[0])
  expect(router.find('DELETE', '/keys/first')?.route).toBe(routes[2])
  expect(new HttpRouter(routes.toReversed()).find('GET', '/keys/first')?.route).toBe(routes[1])
})

it('leaves parameters percent-encoded, because they may be binary keys', () => {
  expect(router.find('GET', '/keys/%FF%2F%')?.params).toEqual({ key: '%FF%2F%' })
})

it('serves HEAD with the GET route, and every method with an ALL route', () => {
  expect(router.find('HEAD', '/region/7')).toEqual({ route: routes[3], params: { id: '7' } })
  for (const method of ['GET', 'HEAD', 'OPTIONS', 'PATCH'])
    expect(router.find(method, '/pd/a/b')?.route).toBe(routes[4])
})

it.each([
  '/keys',
  '/keys/',
  '/keys/a/',
  '/keys//a',
  '//keys/a',
  '/Keys/a',
  '/%6Beys/a',
  '/region/7x',
  '/region/x7',
  '/pdx',
  '/constructor',
  '/__proto__',
])('does not match %s', (path) => {
  expect(router.find('GET', path)).toBeUndefined()
})

it('dispatches a request, responds with 405 to another method, and leaves other paths to the caller', async () => {
  const handle = routeHandler(routes)
  const send = async (method: string, path: string) => handle({ method, path, query: new URLSearchParams(), body: '' })
  expect(await send('DELETE', '/keys/a')).toMatchObject({ status: 200, body: 'DELETE /keys/:key {"key":"a"}' })
  expect(await send('PUT', '/keys/a')).toMatchObject({ status: 405, headers: { allow: 'GET, DELETE' } })
  expect(await send('GET', '/other')).toBeUndefined()
})
