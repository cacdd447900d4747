// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { routeHandler } from '@stratakv/grpc/http-router'
import { createMemoryDisk } from '@stratakv/memory'
import { startProfiler } from '@stratakv/profiler'
import { timesOf } from '@stratakv/profiler/internal'
import { decodeProfile } from '@stratakv/profiler/stacks'
import { PlacementDriverNode } from '@stratakv/server'
import { profiler, statusServer } from '@stratakv/status-server'
import { prometheusTelemetry } from '@stratakv/telemetry'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { anyPorts, type ServedTestNode } from '../../../server/test/support/test-node.ts'
import { pprofRoutes } from '../../src/profiling/pprof-http.ts'
import { serveStatusNode } from '../status-node.ts'

describe('a node', () => {
  let served: ServedTestNode
  beforeAll(async () => {
    served = await serveStatusNode({}, { modules: [profiler()] })
  })
  afterAll(async () => served[Symbol.asyncDispose]())

  const send = (path: string, init?: RequestInit) => fetch(`http://${served.endpoints.status}/debug/pprof${path}`, init)
  const profileIn = async (response: Response) => decodeProfile(new Uint8Array(await response.arrayBuffer()))

  it('profiles the CPU for several clients concurrently, each in its format', async () => {
    const [image, message] = await Promise.all([
      send('/profile?seconds=1&frequency=99'),
      send('/profile?seconds=1', { headers: { 'content-type': 'application/protobuf' } }),
    ])
    expect(image.headers.get('content-type')).toBe('image/svg+xml')
    expect(await image.text()).toMatch(/^<svg [\s\S]*CPU time over 1 s[\s\S]*<\/svg>\n$/)
    expect(message.headers.get('content-type')).toBe('application/octet-stream')
    const bytes = new Uint8Array(await message.arrayBuffer())
    // Without gzip, whose first byte is 0x1f.
    expect(bytes[0]).not.toBe(0x1f)
    expect(timesOf(await decodeProfile(bytes)).durationMs).toBe(1000)
  })

  it('allows at most 10 concurrent captures, so that continuous profiling keeps running', async () => {
    const responses = await Promise.all(Array.from({ length: 11 }, () => send('/profile?seconds=1')))
    expect(responses.map(({ status }) => status).sort()).toEqual([...Array(10).fill(200), 503])
  })

  it('returns its other profiles immediately', async () => {
    const typesOf = async (path: string) => {
      const { sampleType, stringTable } = await profileIn(await send(path))
      return sampleType.map(({ type }) => stringTable.strings[Number(type)])
    }
    expect(await typesOf('/heap')).toContain('inuse_space')
    expect(await typesOf('/allocs')).toContain('inuse_space')
    expect(await typesOf('/mutex')).toEqual(['contentions', 'delay'])
    expect(await typesOf('/block')).toEqual(['contentions', 'delay'])
    expect(await typesOf('/goroutine')).toEqual(['resources'])
    for (const debug of [1, 2]) {
      expect(await (await send(`/goroutine?debug=${debug}`)).text()).toContain('transactions waiting for a lock 0')
    }
    expect(await (await send('/cmdline')).text()).toContain(process.argv[0]!)
  })

  it("serves TiKV's heap_activate and heap_deactivate paths", async () => {
    for (const path of ['/heap_activate?interval=60', '/heap_list', '/heap_deactivate']) {
      expect((await send(path)).status, path).toBe(200)
    }
    expect((await send('/heap?name=heap-5')).status).toBe(400)
    expect((await send('/heap?name=../../../etc/passwd')).status).toBe(400)
  })

  it('lists all profiles, and rejects invalid requests', async () => {
    const list = await (await send('')).text()
    const names = Array.from(list.matchAll(/href="(\w+)"/g), ([, name]) => name)
    expect(names).toEqual(expect.arrayContaining(['profile', 'heap', 'goroutine', 'mutex']))
    for (const wrong of ['seconds=soon', 'seconds=0', 'seconds=-1', 'frequency=1.5']) {
      const response = await send(`/profile?${wrong}`)
      expect([response.status, await response.text()], wrong).toEqual([
        400,
        expect.stringContaining('at most 60 seconds'),
      ])
      // Without this header, go tool pprof does not show the text.
      expect(response.headers.get('x-go-pprof')).toBe('1')
    }
    expect((await send('/trace')).status).toBe(404)
    expect((await send('/constructor')).status).toBe(404)
    expect((await send('/heap', { method: 'POST' })).status).toBe(405)
  })

  it("serves profiles on the PD port too, at both of PD's paths", async () => {
    for (const prefix of ['/debug/pprof', '/pd/api/v1/debug/pprof']) {
      const response = await fetch(`http://${served.endpoints.pd}${prefix}/profile?seconds=1`)
      expect(timesOf(await profileIn(response)).durationMs, prefix).toBe(1000)
    }
  })
})

it('a client disconnect aborts its capture and frees its slot', async () => {
  const clock = simulatedClock()
  const random = seededRandom(1)
  const deps = { fileSystem: createMemoryDisk({ random }), clock, random }
  const running = await startProfiler(deps, { directory: '/profiles', isEnabled: false })
  const telemetry = prometheusTelemetry({ clock }, { processMetrics: false })
  const routes = pprofRoutes({
    clock,
    telemetry,
    profiler: () => ({ sharedWith: undefined, get: async () => running }),
  })
  const handle = routeHandler(routes.filter(({ port }) => port === 'status'))
  const disconnect = new AbortController()
  const query = new URLSearchParams({ seconds: '60' })
  const send = async () =>
    handle({ method: 'GET', path: '/debug/pprof/profile', query, body: '', signal: disconnect.signal })
  const responses = Array.from({ length: 10 }, send)
  expect(await send()).toMatchObject({ status: 503, body: expect.stringContaining('try again when one has finished') })
  disconnect.abort(new Error('the client disconnected'))
  for (const response of responses) await expect(response).rejects.toThrow('the client disconnected')
  await expect(send()).rejects.toThrow('the client disconnected')
  await running.close()
  clock.assertIdle()
})

it('a standalone PD serves its own profiles, also after a restart', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-pd-'))
  for (const start of ['first', 'second']) {
    await using pd = await PlacementDriverNode.open({
      directory,
      config: anyPorts,
      modules: [statusServer(), profiler()],
    })
    const response = await fetch(`http://${(await pd.serve()).address}/debug/pprof/goroutine?debug=2`)
    expect(await response.text(), start).toContain('open requests, sockets and timers')
  }
  await rm(directory, { recursive: true })
})

it('an embedded node reports that profiling is not enabled', async () => {
  await using served = await serveStatusNode()
  const response = await fetch(`http://${served.endpoints.status}/debug/pprof/heap`)
  expect([response.status, await response.text()]).toEqual([501, expect.stringContaining('profiling is not enabled')])
})
