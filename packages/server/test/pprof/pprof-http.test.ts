import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMemoryDisk } from '@stratakv/memory'
import { startProfiler } from '@stratakv/profiler'
import { decodeProfile, timesOf } from '@stratakv/profiler/stacks'
import { PlacementDriverNode } from '@stratakv/server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { pprofHttp } from '../../src/pprof/pprof-http.ts'
import { prometheusTelemetry } from '../../src/prometheus-telemetry.ts'
import { anyPorts, type ServedTestNode, serveTestNode } from '../support/test-node.ts'

describe('a node', () => {
  let served: ServedTestNode
  beforeAll(async () => {
    served = await serveTestNode({}, { profiling: true })
  })
  afterAll(async () => served[Symbol.asyncDispose]())

  const ask = (path: string, init?: RequestInit) => fetch(`http://${served.endpoints.status}/debug/pprof${path}`, init)
  const profileIn = async (answer: Response) => decodeProfile(new Uint8Array(await answer.arrayBuffer()))

  it('profiles the CPU for several clients concurrently, each in its format', async () => {
    const [image, message] = await Promise.all([
      ask('/profile?seconds=1&frequency=99'),
      ask('/profile?seconds=1', { headers: { 'content-type': 'application/protobuf' } }),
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
    const answers = await Promise.all(Array.from({ length: 11 }, () => ask('/profile?seconds=1')))
    expect(answers.map(({ status }) => status).sort()).toEqual([...Array(10).fill(200), 503])
  })

  it('returns its other profiles immediately', async () => {
    const typesOf = async (path: string) => {
      const { sampleType, stringTable } = await profileIn(await ask(path))
      return sampleType.map(({ type }) => stringTable.strings[Number(type)])
    }
    expect(await typesOf('/heap')).toContain('inuse_space')
    expect(await typesOf('/allocs')).toContain('inuse_space')
    expect(await typesOf('/mutex')).toEqual(['contentions', 'delay'])
    expect(await typesOf('/block')).toEqual(['contentions', 'delay'])
    expect(await typesOf('/goroutine')).toEqual(['resources'])
    for (const debug of [1, 2]) {
      expect(await (await ask(`/goroutine?debug=${debug}`)).text()).toContain('transactions waiting for a lock 0')
    }
    expect(await (await ask('/cmdline')).text()).toContain(process.argv[0]!)
  })

  it("serves TiKV's heap_activate and heap_deactivate paths", async () => {
    for (const path of ['/heap_activate?interval=60', '/heap_list', '/heap_deactivate']) {
      expect((await ask(path)).status, path).toBe(200)
    }
    expect((await ask('/heap?name=heap-5')).status).toBe(400)
    expect((await ask('/heap?name=../../../etc/passwd')).status).toBe(400)
  })

  it('lists all profiles, and rejects invalid requests', async () => {
    const list = await (await ask('')).text()
    const names = Array.from(list.matchAll(/href="(\w+)"/g), ([, name]) => name)
    expect(names).toEqual(expect.arrayContaining(['profile', 'heap', 'goroutine', 'mutex']))
    for (const wrong of ['seconds=soon', 'seconds=0', 'seconds=-1', 'frequency=1.5']) {
      const answer = await ask(`/profile?${wrong}`)
      expect([answer.status, await answer.text()], wrong).toEqual([400, expect.stringContaining('at most 60 seconds')])
      // Without this header, go tool pprof does not show the text.
      expect(answer.headers.get('x-go-pprof')).toBe('1')
    }
    expect((await ask('/trace')).status).toBe(404)
    expect((await ask('/constructor')).status).toBe(404)
    expect((await ask('/heap', { method: 'POST' })).status).toBe(405)
  })

  it("serves profiles on the PD port too, at both of PD's paths", async () => {
    for (const place of ['/debug/pprof', '/pd/api/v1/debug/pprof']) {
      const answer = await fetch(`http://${served.endpoints.pd}${place}/profile?seconds=1`)
      expect(timesOf(await profileIn(answer)).durationMs, place).toBe(1000)
    }
  })
})

it('a client disconnect aborts its capture and frees its slot', async () => {
  const clock = simulatedClock()
  const random = seededRandom(1)
  const deps = { fileSystem: createMemoryDisk({ random }), clock, random }
  const running = await startProfiler(deps, { directory: '/profiles', isEnabled: false })
  const profiler = () => ({ get: async () => running })
  const telemetry = prometheusTelemetry({ clock }, { processMetrics: false })
  const handle = pprofHttp({ clock, telemetry, profiler }, { anyForm: 'image' })
  const gone = new AbortController()
  const query = new URLSearchParams({ seconds: '60' })
  const ask = async () => handle({ method: 'GET', path: '/debug/pprof/profile', query, body: '', signal: gone.signal })
  const answers = Array.from({ length: 10 }, ask)
  expect(await ask()).toMatchObject({ status: 503, body: expect.stringContaining('try again when one has ended') })
  gone.abort(new Error('the client disconnected'))
  for (const answer of answers) await expect(answer).rejects.toThrow('the client disconnected')
  await expect(ask()).rejects.toThrow('the client disconnected')
  await running.close()
  clock.assertIdle()
})

it('a standalone PD serves its own profiles, also after a restart', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-pd-'))
  for (const start of ['first', 'second']) {
    await using pd = await PlacementDriverNode.open({ directory, config: anyPorts, profiling: true })
    const answer = await fetch(`http://${await pd.serve()}/debug/pprof/goroutine?debug=2`)
    expect(await answer.text(), start).toContain('open requests, sockets and timers')
  }
  await rm(directory, { recursive: true })
})

it('an embedded node reports that profiling is not enabled', async () => {
  await using served = await serveTestNode()
  const answer = await fetch(`http://${served.endpoints.status}/debug/pprof/heap`)
  expect([answer.status, await answer.text()]).toEqual([501, expect.stringContaining('profiling is not enabled')])
})
