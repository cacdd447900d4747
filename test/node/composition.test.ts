// @module-tag slow
import { noTelemetry, unlimitedAdmission } from '@stratakv/core'
import { dashboard } from '@stratakv/dashboard'
import { faultInjection } from '@stratakv/fault-injection'
import { createMemoryEngine } from '@stratakv/memory'
import { createLockTable } from '@stratakv/pessimistic-lock'
import { defaultModules, defineModule, keyTypes, StorageNode } from '@stratakv/server'
import { profiler, statusServer } from '@stratakv/status-server'
import { describe, expect, it } from 'vitest'

import {
  becomesVoter,
  blames,
  failedRestart,
  fastReplication,
  inMemory,
  recording,
} from '../../packages/server/test/support/composition.ts'

const allModules = () => [faultInjection(), ...defaultModules(), profiler(), statusServer(), dashboard()]
const config = { ...inMemory, 'server.status-addr': '127.0.0.1:0' }
const getJson = async (url: string) => (await fetch(url)).json()

describe('a node with custom parts and the optional modules', () => {
  it('shows the config keys and metrics of a custom module, and hides its secrets', async () => {
    const audit = defineModule({
      name: 'audit',
      config: {
        'audit.level': keyTypes.online(keyTypes.integer(1, { min: 0, max: 9 }, 'The amount of detail.')),
        'audit.password': { ...keyTypes.optionalPath('', 'The password.', { whenEmpty: 'none' }), isSecret: true },
      },
      setup({ telemetry, config }) {
        const levels = telemetry.counter({ name: 'audit_levels_total', help: 'The sum of all levels that were set.' })
        config.onChange((values) => levels.add(values['audit.level']))
      },
    })
    const modules = [statusServer(), audit]
    await using node = await StorageNode.open({ config: { ...config, 'audit.password': 'hunter2' }, modules })
    const status = `http://${(await node.serve()).status}`
    expect((await fetch(`${status}/config`, { method: 'POST', body: '{"audit.level": 7}' })).status).toBe(200)
    expect(await getJson(`${status}/config`)).toMatchObject({ audit: { level: 7, password: '******' } })
    expect(await (await fetch(`${status}/metrics`)).text()).toMatch(/^audit_levels_total 7$/m)
  })

  it('honours the config, runs its own scheduler and replicates to a second store', async () => {
    const calls = new Set<PropertyKey>()
    const idle = recording({ name: 'idle', kind: 'leader', plan: () => [] } as const, calls)
    await using node = await StorageNode.open({
      config: { ...config, ...fastReplication, 'pd-server.dashboard-address': 'none', 'replication.max-replicas': 5 },
      parts: { engine: () => createMemoryEngine(), flowControl: () => recording(unlimitedAdmission(), calls) },
      modules: [...defaultModules(), statusServer(), dashboard()],
      schedulers: [idle],
    })
    const { pd, status } = await node.serve()
    await node.raw.put('key', 'value')
    expect([...calls]).toContain('admit')
    await expect.poll(async () => (await fetch(`http://${status}/dashboard/`)).status).toBe(404)
    expect(await getJson(`http://${pd}/pd/api/v1/config/replicate`)).toMatchObject({ 'max-replicas': 5 })
    expect(await getJson(`http://${pd}/pd/api/v1/schedulers`)).toContain('idle')
    await using second = await StorageNode.open({ config: { ...inMemory, ...fastReplication, 'pd.endpoints': [pd] } })
    await second.serve()
    await becomesVoter(second)
    await expect.poll(() => calls.has('plan')).toBe(true)
  })

  it('shows the locks of a replaced lock table', async () => {
    const table = createLockTable({ telemetry: noTelemetry() })
    await using node = await StorageNode.open({ config, parts: { lockTable: () => table }, modules: [statusServer()] })
    const { status } = await node.serve()
    await using txn = await node.begin({ mode: 'pessimistic' })
    await txn.getForUpdate('key')
    expect(table.locks()).toHaveLength(1)
    expect(await getJson(`http://${status}/locks`)).toMatchObject({ lock_count: 1 })
  })

  it('releases all of our modules when a later one fails to start', async () => {
    const broken = defineModule({
      name: 'broken',
      setup: (node) => node.onStart(() => Promise.reject(new Error('no'))),
    })
    expect(await failedRestart({ modules: [...allModules(), broken] })).toEqual(blames('module broken', 'no'))
  })

  it('rejects the dashboard without the status server', async () => {
    expect(await failedRestart({ modules: [dashboard()] })).toEqual(blames('module dashboard', 'status-server'))
  })
})
