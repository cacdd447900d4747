import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type LogLevel, silentLogger } from '@stratakv/core'
import { expect, it, onTestFinished } from 'vitest'
import { anyPorts, rawPut } from '../../server/test/support/test-node.ts'
import { serveStatusNode } from './status-node.ts'

/** Sends a request to the status port, and returns the response's status and body. */
async function send(status: string | undefined, method: string, path: string, body?: string) {
  const response = await fetch(`http://${status}${path}`, { method, ...(body === undefined ? {} : { body }) })
  return [response.status, await response.text()] as const
}

it("GET /region/{id} returns the region's metadata and Raft status", async () => {
  await using served = await serveStatusNode()
  await rawPut(served.store, served.route, 'k', 'v')
  const { regionId, peer } = served.route.context
  const { status } = served.endpoints
  const [code, text] = await send(status, 'GET', `/region/${regionId}`)
  expect(code).toBe(200)
  const report = JSON.parse(text)
  expect(report).toMatchObject({
    id: Number(regionId),
    start_key: [],
    end_key: [],
    epoch: { conf_ver: 1, version: 1 },
    peers: [{ id: Number(peer!.id), store_id: 1, role: 'Voter' }],
    merge_state: null,
    raft_status: {
      id: Number(peer!.id),
      soft_state: { leader_id: Number(peer!.id), raft_state: 'Leader' },
      learners: {},
    },
  })
  const { raft_status: raft, raft_apply: applied } = report
  expect(raft.voters[String(peer!.id)]).toMatchObject({ matched: raft.hard_state.commit, pending_snapshot: 0 })
  expect(applied).toMatchObject({ applied_index: raft.applied, truncated_state: { index: 5, term: 5 } })

  expect(await send(status, 'GET', '/region/4242')).toEqual([404, 'region(4242) not found\n'])
  expect((await send(status, 'GET', '/region/99999999999999999999'))[0]).toBe(400)
  expect((await send(status, 'GET', '/region/one'))[0]).toBe(404)
})

it("PUT /log-level changes a store's log level", async () => {
  const levels: LogLevel[] = []
  const logger = { ...silentLogger(), setLevel: (level: LogLevel) => void levels.push(level) }
  await using served = await serveStatusNode({}, { logger })
  const { status } = served.endpoints
  for (const level of ['debug', 'warning', 'critical']) {
    expect(await send(status, 'PUT', '/log-level', `{"log-level": "${level}"}`)).toEqual([200, ''])
  }
  expect(levels).toEqual(['debug', 'warn', 'fatal'])
  for (const wrong of ['', 'null', '"debug"', '{"log-level": "loud"}', '{"log-level": "constructor"}']) {
    expect((await send(status, 'PUT', '/log-level', wrong))[0], wrong).toBe(400)
  }
  expect((await send(status, 'GET', '/log-level'))[0]).toBe(405)
})

it('PUT /config/reload applies the online keys that changed in the file', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-reload-'))
  const configFile = join(directory, 'stratakv.toml')
  await writeFile(configFile, '')
  await using served = await serveStatusNode(anyPorts, { configFile })
  const { status } = served.endpoints
  await writeFile(configFile, '[pessimistic-txn]\npipelined = false\n[storage]\nmax-key-size = "1KiB"\n')
  const response = await send(status, 'PUT', '/config/reload')
  expect(response).toEqual([200, expect.stringMatching(/^not applied, because .*: .*\bstorage\.max-key-size\b/)])
  const { config } = served.node
  expect([config['pessimistic-txn.pipelined'], config['storage.max-key-size']]).toEqual([false, 8192])
  await writeFile(configFile, '[pessimistic-txn]\npipelined = "perhaps"\n')
  const [code, text] = await send(status, 'PUT', '/config/reload')
  expect([code, text]).toEqual([500, expect.stringMatching(/^failed to update, error: .*pipelined/)])
  expect(served.node.config['pessimistic-txn.pipelined']).toBe(false)
  await rm(directory, { recursive: true })
})

it('PUT /config/reload needs a file', async () => {
  await using served = await serveStatusNode()
  const [code, text] = await send(served.endpoints.status, 'PUT', '/config/reload')
  expect([code, text]).toEqual([500, 'failed to update, error: this node has no configuration file\n'])
  expect((await send(served.endpoints.status, 'GET', '/config/reload'))[0]).toBe(405)
})

it('POST /config changes a node and its file', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-config-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const source =
    '# Our node\n[storage]\ndata-dir = "/data" # a fast disk\n\n[pessimistic-txn]\npipelined = true # as everywhere\n'
  const configFile = join(directory, 'node.toml')
  await writeFile(configFile, source)
  await using served = await serveStatusNode({}, { configFile })
  const url = `http://${served.endpoints.status}/config`
  const post = async (body: string, query = '') => {
    const response = await fetch(url + query, { method: 'POST', body })
    return [response.status, await response.text()]
  }
  const lifeTime = async () => ((await (await fetch(url)).json()) as { gc: Record<string, string> }).gc['life-time']
  for (const query of ['?persist=no', '?persist', '?persits=false', '?persist=false&persist=true'])
    expect((await post('{"gc.life-time": "2h"}', query))[0], query).toBe(400)
  expect(await lifeTime()).toBe('10m')
  expect(await post('{"gc.life-time": "2h"}', '?persist=false')).toEqual([200, ''])
  expect(await lifeTime()).toBe('2h')
  expect(await post('{"pessimistic-txn.pipelined": false}')).toEqual([200, ''])
  expect(await (await fetch(url)).json()).toMatchObject({ 'pessimistic-txn': { pipelined: false } })
  expect(await readFile(configFile, 'utf8')).toBe(source.replace('pipelined = true', 'pipelined = false'))
  expect(await post('{"server.addr": "127.0.0.1:1"}')).toEqual([500, expect.stringContaining('server.addr')])
  for (const body of ['', '[]', 'null', '{"storage": {"reserve-space": "1GB"}}'])
    expect((await post(body))[0]).toBe(500)
})

it('GET /config reports that API V2 turns TTL on', async () => {
  await using served = await serveStatusNode({ 'storage.api-version': 2 })
  const [, text] = await send(served.endpoints.status, 'GET', '/config')
  expect(JSON.parse(text).storage).toMatchObject({ 'api-version': 2, 'enable-ttl': true })
})
