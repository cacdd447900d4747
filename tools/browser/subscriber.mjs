// subscriber.mjs PD PREFIX [hang]: follows the changes of the keys with a prefix, and reports the addresses of its
// sockets. With `hang`, it never finishes handling the first change.
import { subscribe } from 'node:diagnostics_channel'
import { connect } from '@stratakv/client/grpc'
import { reportAndWait } from './client-program.mjs'

const [, , pd, prefix, mode] = process.argv

const sockets = []
subscribe('net.client.socket', ({ socket }) => sockets.push(socket))

const client = await connect({ pd: [pd] })
const { timestamp } = await client.snapshot()
await client.txn((txn) => txn.put(`${prefix}first`, 'the subscription works'))
await new Promise((resolve) => {
  void (async () => {
    for await (const _ of client.changes({ prefix, from: timestamp, maxBufferBytes: 2 ** 20 })) {
      resolve()
      if (mode === 'hang') await new Promise(() => {})
    }
  })()
})
await reportAndWait({
  addresses: sockets.filter(({ localPort }) => localPort).map((socket) => `${socket.localAddress}:${socket.localPort}`),
})
process.exit()
