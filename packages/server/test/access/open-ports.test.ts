import { silentLogger } from '@stratakv/core'
import { configSchema, StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'
import { portAccessPolicy } from '../../src/http/port-access.ts'
import { statusRoute } from '../support/status-route.ts'
import { anyPorts } from '../support/test-node.ts'

it.each([
  ['auto', ['server.addr']],
  ['open', ['server.addr', 'server.status-addr']],
] as const)('warns at startup about non-loopback ports without TLS; dashboard.access = %s', async (access, keys) => {
  const logged: { readonly text: string; readonly key?: unknown }[] = []
  const logger = { ...silentLogger(), warn: (text: string, fields?: object) => logged.push({ text, ...fields }) }
  const exposed = {
    'server.addr': '0.0.0.0:0',
    'server.advertise-addr': '127.0.0.1:1',
    'server.status-addr': '0.0.0.0:0',
  }
  const config = { ...anyPorts, ...exposed, 'storage.engine': 'memory', 'dashboard.access': access } as const
  await using node = await StorageNode.open({ config, logger, modules: [statusRoute] })
  await node.serve()
  expect(logged.map(({ key }) => key)).toEqual(keys)
  for (const { text } of logged) expect(text).toMatch(/this address allows unauthenticated .*security\.\*/)
})

it.each([
  ['127.0.0.1:1', '', true],
  ['127.0.0.1:1', '127.0.0.1:2', true],
  ['0.0.0.0:1', '127.0.0.1:2', false],
  ['127.0.0.1:1', '10.0.0.1:2', false],
  ['10.0.0.1:1', '', false],
])(
  'waives the token only if all addresses of a port are loopback: %j advertised as %j',
  (listen, advertise, isOpen) => {
    const status = configSchema().complete({ 'server.status-addr': listen, 'server.advertise-status-addr': advertise })
    expect(portAccessPolicy(status, 'status').allowsAnonymous).toBe(isOpen)
    const pd = configSchema().complete({ 'embedded-pd.addr': listen, 'embedded-pd.advertise-addr': advertise })
    expect(portAccessPolicy(pd, 'pd').allowsAnonymous).toBe(isOpen)
  },
)
