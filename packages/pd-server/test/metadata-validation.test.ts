import { readdirSync, readFileSync } from 'node:fs'
import { type MethodDefinition, noTelemetry, RpcStatusError, rpcStatus } from '@stratakv/core'
import { inProcessRpc } from '@stratakv/memory'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { pdHttp, pdServices } from '@stratakv/pd-server/service'
import { etcdKvMethods, pdMethods, regionToMessage, storeToMessage } from '@stratakv/proto'
import { PutRequest } from '@stratakv/proto/etcdserverpb'
import { PutStoreRequest, RegionHeartbeatRequest, RequestHeader } from '@stratakv/proto/pdpb'
import { forSeeds } from '@stratakv/testkit'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { memberMethods } from '../src/member/member-methods.ts'
import { validateChanges } from '../src/metadata-validation.ts'
import { openStream } from './loopback.ts'
import { MemberGroup } from './member-group.ts'
import { bootstrap, key, region, sampleDriver, storeMeta } from './sample-driver.ts'

async function http(pd: EmbeddedPlacementDriver, method: string, target: string, body: string) {
  const { pathname: path, searchParams: query, search } = new URL(target, 'http://pd')
  return (await pdHttp(pd)({ method, path, query, search, body }))!.status
}

const post = (pd: EmbeddedPlacementDriver, path: string, body: unknown) =>
  http(pd, 'POST', `/pd/api/v1/${path}`, JSON.stringify(body))

async function startGroup() {
  const group = new MemberGroup(1)
  await group.start()
  const leader = await group.leader()
  const pd = leader.member!.current!
  await group.clock.settle(bootstrap(pd), 1000)
  for (const id of [2, 3]) await group.clock.settle(pd.putStore(storeMeta(id)), 1000)
  const rpc = inProcessRpc({ clock: group.clock }, group.servers)
  return {
    group,
    pd,
    header: RequestHeader.create({ clusterId: pd.id }),
    call: async <Req, Res>(method: MethodDefinition<Req, Res>, request: Req) =>
      rpc.unary(leader.address, method, method.request.decode(method.request.encode(request))),
    /** The leader still serves, and after a restart of all members one of them loads the metadata and commits. */
    async expectRecovery() {
      await group.clock.settle(pd.allocateIds(2000), 1000)
      await group.stop()
      for (const machine of group.machines) machine.crash('process')
      await group.start()
      await group.clock.settle((await group.leader()).member!.current!.allocateIds(1), 1000)
      await group.stop()
    },
  }
}

type Request = (cluster: Awaited<ReturnType<typeof startGroup>>) => Promise<unknown>

const text = fc.oneof(
  fc.string(),
  fc.constantFrom('', '\ud800', 'a'.repeat(22_000), 'leader', '__proto__', 'http://[', '-1h'),
)
const id = fc.oneof(fc.nat(5), fc.constant(Number.MAX_SAFE_INTEGER))
const formatJson = fc.oneof(
  fc.constantFrom('1e999', '-1', '0', '1', '0.5', '1e300', 'null', '[]', '{}'),
  text.map((value) => JSON.stringify(value)),
  fc.json({ maxDepth: 1 }),
)

/** Replaces one value in a JSON text. */
function mutated(json: string): fc.Arbitrary<string> {
  const values = [...json.matchAll(/"[^"]*":?|-?[\d.]+|true|false/g)].filter(([token]) => !token.endsWith(':'))
  if (values.length === 0) return fc.constant(json)
  return fc
    .tuple(fc.constantFrom(...values), formatJson)
    .map(([old, value]) => json.slice(0, old.index) + value + json.slice(old.index + old[0].length))
}

const sessions = new URL('./testdata/http/', import.meta.url)
/** The writes of the recorded pd-ctl sessions, as they are and mutated. Operators are not persisted. */
const httpRequests = readdirSync(sessions)
  .flatMap((name) => [
    ...readFileSync(new URL(name, sessions), 'utf8').matchAll(/^(POST|PUT|PATCH|DELETE) (\S+)\n(.*?)^----/gms),
  ])
  .filter(([, , target]) => !/\/(regions|operators)/.test(target!))
  .map(([, method, target, body]) =>
    fc
      .oneof(fc.constant(body!), { arbitrary: mutated(body!), weight: 3 })
      .map((sent) => request(`${method} ${target}`, sent, ({ pd }) => http(pd, method!, target!, sent))),
  )

/** The name and input are for the report of a counterexample. */
const request = (name: string, input: unknown, send: Request) => ({ name, input, send })

const rpcRequests = [
  mutated('{"id":7,"name":"new","clientUrls":["http://new:2379"]}').map((json) =>
    request('Join', json, ({ call }) => call(memberMethods.join, JSON.parse(json))),
  ),
  text.map((name) =>
    request('etcd Put', name, ({ call }) => call(etcdKvMethods.put, PutRequest.create({ key: key(name) }))),
  ),
  fc
    .record({ id, address: text, startTimestamp: id, labels: fc.array(fc.record({ key: text, value: text })) })
    .map((store) =>
      request('PutStore', store, ({ call, header }) =>
        call(pdMethods.putStore, PutStoreRequest.create({ header, store: storeToMessage(storeMeta(1, store)) })),
      ),
    ),
  fc
    .record({ serviceId: text.map(key), safePoint: fc.bigInt(0n, 2n ** 64n - 1n), ttl: fc.bigInt(-1n, 2n ** 63n - 1n) })
    .map((fields) =>
      request('UpdateServiceGCSafePoint', fields, ({ call, header }) =>
        call(pdMethods.updateServiceGCSafePoint, { header, ...fields }),
      ),
    ),
  fc.record({ regionId: fc.nat(5), start: text, end: text, version: id, seconds: id }).map((fields) =>
    request('RegionHeartbeat', fields, async ({ pd, header }) => {
      const message = regionToMessage(region(fields.regionId, [fields.start.repeat(4), fields.end], fields))
      const interval = { startTimestamp: 0, endTimestamp: fields.seconds }
      const stream = openStream(
        pdServices(pd, { clock: pd.clock, telemetry: noTelemetry() }),
        pdMethods.regionHeartbeat,
      )
      stream.send(RegionHeartbeatRequest.create({ header, region: message, leader: message.peers[0], interval }))
      stream.cancel()
    }),
  ),
]

describe('validation before a record is replicated or persisted', () => {
  it('keeps a group serving, also after a restart, whatever arrives by gRPC, HTTP or the etcd API', {
    tags: 'long',
  }, async () => {
    const any = fc.oneof({ arbitrary: fc.oneof(...httpRequests), weight: 4 }, fc.oneof(...rpcRequests))
    await forSeeds(50, (seed) =>
      fc.assert(
        fc.property(fc.array(any, { maxLength: 150, size: 'max' }), async (requests) => {
          const cluster = await startGroup()
          for (const { send } of requests) {
            await cluster.group.clock.settle(send(cluster), 5000).catch((error) => {
              if (!(error instanceof RpcStatusError) || error.status === rpcStatus.internal) throw error
            })
          }
          await cluster.expectRecovery()
        }),
        { seed, numRuns: 1, endOnFailure: true },
      ),
    )
  })

  it('rejects malformed join requests', async () => {
    const { group, call, expectRecovery } = await startGroup()
    const valid = { id: 7, name: 'new', clientUrls: ['http://new:2379'] }
    const wrong = [
      { name: undefined },
      { id: 0 },
      { id: '7' },
      { id: 0.5 },
      { clientUrls: [] },
      { clientUrls: ['http://['] },
    ]
    for (const info of [null, ...wrong.map((fields) => ({ ...valid, ...fields }))]) {
      await expect(group.clock.settle(call(memberMethods.join, info as never), 1000)).rejects.toMatchObject({
        status: rpcStatus.invalidArgument,
      })
    }
    await expectRecovery()
  })

  it('rejects an etcd key that is too long to apply', async () => {
    const { group, pd, expectRecovery } = await startGroup()
    await expect(group.clock.settle(pd.etcd.put(new Uint8Array(11_000), key('')), 1000)).rejects.toHaveProperty(
      'code',
      'PD_LIMIT',
    )
    await expectRecovery()
  })

  it('rejects a kind of record that has no decoder', () => {
    expect(() => validateChanges([{ key: 'new_kind', value: key('') }])).toThrow(
      expect.objectContaining({ code: 'PD_INVALID_METADATA' }),
    )
  })

  it('rejects a store weight that JSON cannot represent', async () => {
    const sample = await sampleDriver()
    await bootstrap(sample.pd)
    expect(await http(sample.pd, 'POST', '/pd/api/v1/store/1/weight', '{"leader":1e999,"region":1}')).toBe(400)
    await sample.reopen()
  })

  it('rejects rule ids that would collide in UTF-8', async () => {
    const { pd } = await sampleDriver()
    await bootstrap(pd)
    expect(await post(pd, 'config/rule', { group_id: 'g', id: '\ud800', role: 'voter', count: 1 })).toBe(400)
  })

  it('restarts after max-replicas was raised while the default rule places the leader', async () => {
    const sample = await sampleDriver()
    await bootstrap(sample.pd)
    expect(await post(sample.pd, 'config/rule', { group_id: 'pd', id: 'default', role: 'leader', count: 1 })).toBe(200)
    expect(await post(sample.pd, 'config', { 'max-replicas': 3 })).toBe(400)
    await sample.pd.settings.change({ maxReplicas: 3 })
    await sample.reopen()
    expect([...sample.pd.rules.set.rules.values()]).toMatchObject([{ role: 'leader', count: 1 }])
  })

  it('restarts with more region labels than fit on the call stack', { tags: ['long'] }, async () => {
    const sample = await sampleDriver()
    await bootstrap(sample.pd)
    const labels = Array.from({ length: 200_000 }, () => ({ key: 'k', value: 'v' }))
    const rule = { id: 'many', labels, rule_type: 'key-range', data: [{ start_key: '', end_key: '' }] }
    expect(await post(sample.pd, 'config/region-label/rule', rule)).toBe(200)
    await sample.reopen()
  })
})
