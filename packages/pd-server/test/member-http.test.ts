import type { HttpHandler, HttpRequest, HttpResponse, Rpc } from '@stratakv/core'
import { inProcessRpc } from '@stratakv/memory'
import type { GroupMember } from '@stratakv/pd-server'
import { memberHttp } from '@stratakv/pd-server/service'
import { describe, expect, it } from 'vitest'
import { type GroupMachine, MemberGroup } from './member-group.ts'

/** Three members, and their HTTP handlers without sockets. */
async function startGroup(seed: number) {
  const group = new MemberGroup(seed)
  await group.start()
  const leader = await group.leader()
  await group.until(() => group.machines.every(({ member }) => member!.leader?.name === leader.member!.self.name))
  const rpc: Rpc = inProcessRpc({ clock: group.clock }, group.servers)
  const forwards: string[] = []
  const handlers = new Map<GroupMachine, HttpHandler>()
  for (const machine of group.machines) {
    const { name } = machine.member!.self
    const forward = async (request: HttpRequest, to: GroupMember): Promise<HttpResponse> => {
      forwards.push(`${name} > ${to.name} ${request.path}`)
      const target = group.machines.find(({ member }) => member?.self.id === to.id)
      if (target === undefined) throw new Error('connect ECONNREFUSED')
      return (await handlers.get(target)!({ ...request, headers: { 'pd-redirector': name } }))!
    }
    handlers.set(machine, memberHttp(machine.member!, { rpc, forward }))
  }
  return {
    group,
    leader,
    follower: group.machines.find((machine) => machine !== leader)!,
    forwards,
    async send(machine: GroupMachine, method: string, path: string, redirector?: string) {
      const request = {
        method,
        path: `/pd/api/v1${path}`,
        query: new URLSearchParams(),
        body: '',
        headers: { 'pd-redirector': redirector },
      }
      const response = await group.clock.settle(Promise.resolve(handlers.get(machine)!(request)), 10_000)
      return {
        status: response!.status,
        json: response!.status === 200 ? JSON.parse(String(response!.body)) : String(response!.body).trim(),
      }
    },
  }
}

describe('HTTP API of a multi-member PD', () => {
  it('forwards requests from any member to the leader', async () => {
    const { group, leader, follower, forwards, send } = await startGroup(1)
    const config = await send(follower, 'GET', '/config/replicate')
    expect(config).toEqual(await send(leader, 'GET', '/config/replicate'))
    expect(config.status).toBe(200)
    expect(forwards).toEqual([
      `${follower.member!.self.name} > ${leader.member!.self.name} /pd/api/v1/config/replicate`,
    ])
    await group.stop()
  })

  it('forwards a request only once, and reports when there is no leader', async () => {
    const { group, leader, follower, forwards, send } = await startGroup(2)
    expect(await send(follower, 'GET', '/stores', 'pd-9')).toEqual({ status: 500, json: 'redirect to not leader' })
    expect(forwards).toEqual([])
    leader.crash()
    expect(await send(follower, 'GET', '/stores')).toEqual({
      status: 500,
      json: 'redirect failed: connect ECONNREFUSED',
    })
    for (const machine of group.machines) if (machine !== follower && machine !== leader) machine.crash()
    await group.until(() => follower.member!.leader === undefined)
    expect(await send(follower, 'GET', '/stores')).toEqual({ status: 503, json: 'no leader' })
    expect((await send(follower, 'GET', '/leader')).json).toBeNull()
    await group.stop()
  })

  it('reports the members, the leader and their health', async () => {
    const { group, leader, follower, send } = await startGroup(3)
    const { json } = await send(follower, 'GET', '/members')
    const names = (list: readonly { name: string }[]) => list.map(({ name }) => name).sort()
    expect(names(json.members)).toEqual(['pd-1', 'pd-2', 'pd-3'])
    expect(json.leader.name).toBe(leader.member!.self.name)
    const away = group.machines.find((machine) => machine !== leader && machine !== follower)!
    const awayName = away.member!.self.name
    away.crash()
    const health = (await send(follower, 'GET', '/health')).json as { name: string; health: boolean }[]
    expect(health.filter((each) => !each.health).map(({ name }) => name)).toEqual([awayName])
    await group.stop()
  })

  it('transfers leadership and removes a member through any member', async () => {
    const { group, leader, follower, send } = await startGroup(4)
    const { name } = follower.member!.self
    expect(await send(follower, 'POST', `/leader/transfer/${name}`)).toMatchObject({ status: 200 })
    await group.until(() => follower.member!.current !== undefined)
    const old = leader.member!.self.name
    await group.until(() => leader.member!.leader?.name === name)
    expect(await send(leader, 'DELETE', `/members/name/${old}`)).toEqual({ status: 200, json: `removed, pd: ${old}` })
    expect((await send(follower, 'GET', '/members')).json.members).toHaveLength(2)
    expect(await send(follower, 'DELETE', '/members/name/pd-9')).toEqual({
      status: 404,
      json: expect.stringContaining('not found, pd: pd-9'),
    })
    expect(await send(follower, 'DELETE', '/members/id/x')).toMatchObject({ status: 400 })
    await group.stop()
  })
})
