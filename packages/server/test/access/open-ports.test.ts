import { completeConfig, silentLogger } from '@stratakv/server'
import { expect, it } from 'vitest'
import { openNodeSecurity } from '../../src/node-security.ts'

it.each([
  ['auto', ['server.addr']],
  ['open', ['server.addr', 'server.status-addr']],
] as const)('warns at startup about non-loopback ports without TLS; dashboard.access = %s', async (access, keys) => {
  const logged: { readonly text: string; readonly key?: unknown }[] = []
  const logger = { ...silentLogger(), warn: (text: string, fields?: object) => logged.push({ text, ...fields }) }
  const config = { 'server.addr': '0.0.0.0:20160', 'server.status-addr': '0.0.0.0:20180', 'dashboard.access': access }
  expect(await openNodeSecurity(completeConfig(config), logger)).toBeUndefined()
  expect(logged.map(({ key }) => key)).toEqual(keys)
  for (const { text } of logged) expect(text).toMatch(/this address allows unauthenticated .*security\.\*/)
})
