import { silentLogger } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'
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
