import type { StoreStatus } from '@stratakv/client/internal/pd-http'
import { expect, it } from 'vitest'
import { flattenConfig } from '../pages/stores/config-list.ts'
import { formatRemaining, parseOperator } from '../pages/stores/operator.ts'
import { buildTopology } from '../pages/stores/topology.ts'

it('stores are grouped by location label, with unlabeled stores alongside', () => {
  const store = (id: number, labels: Record<string, string>) => ({ id, labels }) as unknown as StoreStatus
  const [one, two, three, four] = [
    store(1, { zone: 'b', host: 'h1' }),
    store(2, { zone: 'a', host: 'h2' }),
    store(3, { zone: 'a' }),
    store(4, { host: 'h4' }),
  ]
  expect(buildTopology([one!, two!, three!, four!], ['zone', 'host'])).toEqual({
    name: '',
    children: [
      { name: 'zone a', children: [{ name: 'host h2', children: [], stores: [two] }], stores: [three] },
      { name: 'zone b', children: [{ name: 'host h1', children: [], stores: [one] }], stores: [] },
    ],
    stores: [four],
  })
})

it("operators are parsed from PD's format", () => {
  const text =
    'balance-region {mv peer: store [1] to [4]} (kind:region, region:42(7, 3), createAt:2026-12-23 03:12:00, startAt:2026-12-23 03:12:01, currentStep:0)'
  expect(parseOperator(text)).toEqual({ desc: 'balance-region', brief: 'mv peer: store [1] to [4]', regionId: 42 })
  expect(parseOperator('something else')).toBeUndefined()
  expect([40, 59 * 60, 3 * 3600 + 300].map(formatRemaining)).toEqual(['40 s', '59 min', '3 h 5 min'])
})

it('a configuration is flattened into a searchable list', () => {
  const config = { server: { addr: ':1', labels: {} }, raftstore: { 'raft-entry-max-size': '8MiB' }, list: ['a'] }
  expect(flattenConfig(config, '')).toEqual([
    { key: 'server.addr', value: ':1' },
    { key: 'raftstore.raft-entry-max-size', value: '8MiB' },
    { key: 'list', value: '["a"]' },
  ])
  expect(flattenConfig(config, 'RAFT').map(({ key }) => key)).toEqual(['raftstore.raft-entry-max-size'])
  expect(flattenConfig(config, '8mib')).toHaveLength(1)
})
