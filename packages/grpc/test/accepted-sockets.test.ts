import { once } from 'node:events'
import { Socket } from 'node:net'
import { systemClock } from '@stratakv/core'
import { startRpcServer } from '@stratakv/grpc'
import { expect, it } from 'vitest'

it('closes after it was given a socket that had closed while the server started', async () => {
  const socket = new Socket()
  await once(socket.destroy(), 'close')
  const deps = { clock: systemClock(), methods: [], onUnexpectedError() {} }
  const server = await startRpcServer(deps, {
    host: '',
    port: undefined,
    maxReceiveBytes: 1024,
    maxConcurrentStreams: 1,
  })
  server.accept(socket)
  expect(server.connectionCount).toBe(0)
  await server.close(0)
})
