// @module-tag slow
import { timesOf } from '@stratakv/profiler/internal'
import { decodeProfile } from '@stratakv/profiler/stacks'
import { profiler } from '@stratakv/status-server'
import { strFromU8, unzipSync } from 'fflate'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { ServedTestNode } from '../../../server/test/support/test-node.ts'
import type { GroupDetailReport, GroupReport } from '../../src/cluster-profiles/profile-groups.ts'
import { serveDashboardNode } from '../dashboard-node.ts'

describe('the NgMonitoring-compatible profiling API', () => {
  let served: ServedTestNode
  /** Address of a store that was closed. */
  let closedStore: string
  let group: GroupReport
  /** Query parameters that select the stored CPU profile. */
  let target: string

  const send = (path: string, init?: RequestInit) => fetch(`http://${served.endpoints.status}${path}`, init)
  const getProfiles = (path: string) => send(`/continuous_profiling${path}`)
  const now = () => Math.floor(Date.now() / 1000)
  const lastMinutes = () => `begin_time=${now() - 600}&end_time=${now()}`

  beforeAll(async () => {
    served = await serveDashboardNode({ 'replication.max-replicas': 1 }, profiler())
    const other = await serveDashboardNode({ 'pd.endpoints': [served.endpoints.pd], 'replication.max-replicas': 1 })
    closedStore = other.endpoints.store
    await other[Symbol.asyncDispose]()
    // After a second there are samples, and changing the interval stores them immediately.
    await (await send('/debug/pprof/profile?seconds=1')).text()
    const body = JSON.stringify({ continuous_profiling: { interval_seconds: 30, profile_seconds: 10 } })
    const changed = await send('/continuous_profiling/config', { method: 'POST', body })
    expect(await changed.json()).toEqual({
      status: 'error',
      message: expect.stringMatching(/^store \d+: .*ECONNREFUSED/),
    })
    const groups = async () => (await (await getProfiles(`/group_profiles?${lastMinutes()}`)).json()) as GroupReport[]
    group = await vi.waitFor(
      async () => {
        // The heap profile may be stored first.
        for (const each of await groups()) {
          const detail = (await (await getProfiles(`/group_profile/detail?ts=${each.ts}`)).json()) as GroupDetailReport
          if (
            detail.target_profiles.some(({ state, profile_type }) => state === 'finished' && profile_type === 'profile')
          )
            return each
        }
        throw new Error('no CPU profile is stored yet')
      },
      { timeout: 600_000 },
    )
    target = `profile_type=profile&component=tikv&address=${served.endpoints.store}`
  })
  afterAll(async () => served[Symbol.asyncDispose]())

  it('groups profiles, and lists them despite an unreachable store', async () => {
    expect(group).toMatchObject({ state: 'finished_with_error', component_num: { tikv: 2 } })
    const detail = (await (await getProfiles(`/group_profile/detail?ts=${group.ts}`)).json()) as GroupDetailReport
    const stateOf = (address: string) => detail.target_profiles.find((each) => each.target.address === address)
    expect(stateOf(served.endpoints.store)).toMatchObject({ state: 'finished', profile_type: 'profile', error: '' })
    expect(stateOf(closedStore)).toMatchObject({ state: 'failed', error: expect.stringContaining('ECONNREFUSED') })
  })

  it('serves a profile in each format', async () => {
    const view = (format: string) => getProfiles(`/single_profile/view?ts=${group.ts}&${target}${format}`)
    expect(await (await view('')).text()).toMatch(/^<svg /)
    const message = new Uint8Array(await (await view('&data_format=protobuf')).arrayBuffer())
    expect(timesOf(await decodeProfile(message)).durationMs).toBeGreaterThan(0)
    expect((await view('&data_format=text')).headers.get('content-type')).toMatch(/^text\/plain/)
  })

  it('serves profiles as an archive', async () => {
    const response = await getProfiles(`/download?ts=${group.ts}&${target}`)
    expect(response.headers.get('content-type')).toBe('application/zip')
    const files = unzipSync(new Uint8Array(await response.arrayBuffer()))
    const name = `profile_tikv_${served.endpoints.store.replace(':', '_')}_${group.ts}.proto`
    expect(Object.keys(files)).toEqual([name, 'README.md'])
    expect(timesOf(await decodeProfile(files[name]!)).unixMs).toBe(group.ts * 1000)
    expect(strFromU8(files['README.md']!)).toContain('go tool pprof')
  })

  it('serves its settings on the PD port, where TiDB Dashboard expects them', async () => {
    const settings = { enable: true, interval_seconds: 30, data_retention_seconds: 259_200 }
    for (const url of [`${served.endpoints.status}/continuous_profiling/config`, `${served.endpoints.pd}/config`]) {
      expect(await (await fetch(`http://${url}`)).json()).toMatchObject({ continuous_profiling: settings })
    }
    // The status port still serves TiKV's config at this path.
    expect(await (await send('/config')).json()).toMatchObject({ storage: { engine: 'memory' } })
  })

  it('lists the stores as components, and estimates the profile size', async () => {
    const [ip, port] = served.endpoints.store.split(':')
    const components = await (await getProfiles('/components')).json()
    expect(components).toContainEqual({
      name: 'tikv',
      ip,
      port: Number(port),
      status_port: Number(served.endpoints.status!.split(':')[1]),
    })
    const { instance_count, profile_size } = await (await getProfiles('/estimate_size')).json()
    expect(instance_count).toBe(2)
    expect(profile_size).toBeGreaterThan(1000)
  })

  it('rejects invalid queries', async () => {
    const wrong = [
      '/group_profiles?begin_time=1',
      '/group_profiles?begin_time=0&end_time=7201',
      '/group_profile/detail?ts=now',
      '/single_profile/view?ts=1',
      `/single_profile/view?ts=1&${target}&data_format=jeprof`,
      `/single_profile/view?ts=1&${target}`,
      '/single_profile/view?ts=1&profile_type=profile&component=tidb&address=a',
      '/download?ts=1',
    ]
    for (const path of wrong) {
      const response = await getProfiles(path)
      expect([response.status, await response.json()], path).toEqual([
        503,
        { status: 'error', message: expect.anything() },
      ])
    }
    for (const body of ['', '{"log": {}}', '{"continuous_profiling": {"color": 1}}', '{"continuous_profiling": 1}']) {
      expect((await send('/continuous_profiling/config', { method: 'POST', body })).status, body).toBe(503)
    }
    expect((await getProfiles('/other')).status).toBe(404)
  })
})
