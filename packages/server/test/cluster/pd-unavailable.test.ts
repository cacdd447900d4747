// @module-tag slow
import { createServer } from 'node:net'
import { silentLogger } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'

const anyPort = '127.0.0.1:0'

/** Returns an unused local address. */
async function freeAddress(): Promise<string> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as { readonly port: number }
  await new Promise((resolve) => server.close(resolve))
  return `127.0.0.1:${port}`
}

/** Resolves with the first warning that the node logs. */
function firstWarning() {
  let warn = (_text: string): void => {}
  const warned = new Promise<string>((resolve) => {
    warn = resolve
  })
  return { warned, logger: { ...silentLogger(), warn: (text: string) => warn(text) } }
}

it('a store that starts before PD logs a warning, waits, and then serves', async () => {
  const address = await freeAddress()
  const { warned, logger } = firstWarning()
  const config = { 'storage.engine': 'memory', 'server.status-addr': '', 'server.addr': anyPort } as const
  const opening = StorageNode.open({ logger, config: { ...config, 'pd.endpoints': [address] } })
  expect(await warned).toMatch(/cannot connect to PD/)
  await using first = await StorageNode.open({ config: { ...config, 'embedded-pd.addr': address } })
  await first.serve()
  await using node = await opening
  expect(node.clusterId).toBe(first.clusterId)
})

it('a store that is waiting for PD can be aborted', async () => {
  const { warned, logger } = firstWarning()
  const stop = new AbortController()
  const config = { 'storage.engine': 'memory', 'pd.endpoints': [await freeAddress()] } as const
  const opening = StorageNode.open({ logger, config, signal: stop.signal })
  const reason = new Error('stop')
  const ended = expect(opening).rejects.toBe(reason)
  await warned
  stop.abort(reason)
  await ended
})
