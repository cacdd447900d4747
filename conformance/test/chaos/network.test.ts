import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { systemClock } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Network } from '../../src/chaos/network.ts'

function startNetwork(clock = systemClock()): Network {
  const network = new Network(clock, (error) => expect.unreachable(error.message))
  onTestFinished(() => network.close())
  return network
}

async function listen() {
  const server = createServer((socket) => socket.pipe(socket)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  return { server, port: (server.address() as AddressInfo).port }
}

it("forwards data while the runner's event loop is blocked", async () => {
  const { server, port } = await listen()
  const proxyPort = await startNetwork().addProxy(port)
  server.close()
  const receiveThroughProxy = `
    const net = require('node:net')
    net.createServer((socket) => socket.end('forwarded')).listen(${port}, '127.0.0.1', () =>
      net.connect(${proxyPort}, '127.0.0.1').on('data', (data) => process.stdout.write(data, () => process.exit())))`
  const { stdout } = spawnSync(process.execPath, ['-e', receiveThroughProxy], { timeout: 30_000 })
  expect(String(stdout)).toBe('forwarded')
})

it('reports that a fault on an idle link has blocked nothing', async () => {
  const network = startNetwork()
  const proxyPort = await network.addProxy((await listen()).port)
  expect(await network.block([proxyPort], 'reset', 0)).toBe(false)
})

it('reports that a fault has blocked traffic, and forwards again afterwards', async () => {
  const clock = simulatedClock()
  const network = startNetwork(clock)
  const { port } = await listen()
  const proxyPort = await network.addProxy(port)
  const durationMs = 1000
  const after = vi.spyOn(clock, 'after')
  const wasBlocked = network.block([proxyPort], 'reset', durationMs)
  // The timer starts once the proxy has changed its state.
  await vi.waitUntil(() => after.mock.calls.length > 0, 30_000)
  const duringFault = connect(proxyPort, '127.0.0.1').on('error', () => {})
  duringFault.write('lost')
  await new Promise((resolve) => duringFault.on('close', resolve))
  await clock.advance(durationMs)
  expect(await wasBlocked).toBe(true)

  const afterFault = connect(proxyPort, '127.0.0.1')
  onTestFinished(() => void afterFault.destroy())
  afterFault.write('echo')
  expect(String(await once(afterFault, 'data'))).toBe('echo')
})
