import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { LinkProxy } from '../../src/chaos/link-proxy.ts'

it('a link proxy stalls one direction, delivers late and in order, and resets', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const proxy = new LinkProxy((server.address() as AddressInfo).port)
  onTestFinished(() => {
    proxy.close()
    server.close()
  })
  const source = connect(await proxy.listen(), '127.0.0.1')
  const [target] = (await once(server, 'connection')) as [Socket]
  const received: Buffer[] = []
  target.on('data', (chunk: Buffer) => received.push(chunk))

  proxy.setState('stall')
  source.write('a')
  await vi.waitUntil(() => proxy.blockedCount === 1, 30_000)
  source.write('b')
  target.write('back')
  expect(String(await once(source, 'data'))).toBe('back')
  expect(received).toEqual([])

  proxy.setState('open')
  await vi.waitUntil(() => received.join('') === 'ab', 30_000)
  proxy.setState('reset')
  source.write('c')
  await once(target, 'close')
  expect(received.join('')).toBe('ab')
})
