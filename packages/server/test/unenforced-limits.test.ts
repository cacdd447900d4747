// @module-tag slow
import { keyspaceLimitKeys } from '@stratakv/cluster-records'
import { silentLogger } from '@stratakv/core'
import { defineModule, StorageNode } from '@stratakv/server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it, vi } from 'vitest'
import { inMemory } from './support/composition.ts'
import { openSimulated } from './support/simulated-node.ts'

const modules = [defineModule({ name: 'keyspace-control', setup() {} })]
const quota = { name: 'shop', config: { [keyspaceLimitKeys.sizeBytes]: '1000' } }

it.each([
  [[], ['keyspace shop has stratakv.size-quota', 'keyspace old has the state disabled']],
  [modules, []],
])('with the modules %j, warns once about each keyspace whose limits are ignored', async (modules, expected) => {
  const clock = simulatedClock({ unixMs: 1_700_000_000_000 })
  const warnings: string[] = []
  const logger = { ...silentLogger(), warn: (message: string) => void warnings.push(message.split(',')[0]!) }
  await using node = await openSimulated({ clock, random: seededRandom(1), defaultApiVersion: 2, logger, modules })
  for (const keyspace of [quota, { name: 'old' }]) await node.store.pdHttp.callV2('POST', '/keyspaces', keyspace)
  await node.store.pdHttp.callV2('PUT', '/keyspaces/old/state', { state: 'disabled' })
  await clock.advance(10_000)
  expect(warnings.filter((message) => message.startsWith('keyspace'))).toEqual(expected)
})

it('emits a process warning without a logger, also with a remote PD', async () => {
  await using first = await StorageNode.open({ config: inMemory, modules })
  const { pd } = await first.serve()
  await first.store.pdHttp.callV2('POST', '/keyspaces', quota)
  using emit = vi.spyOn(process, 'emitWarning').mockReturnValue()
  await using _second = await StorageNode.open({ config: { ...inMemory, 'pd.endpoints': [pd] } })
  await expect.poll(() => emit.mock.calls.join()).toContain('keyspaceControl()')
})
