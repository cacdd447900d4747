// bulk-writes.mjs PD PREFIX...: writes 20 MiB under each prefix, in transactions.
import { connect } from '@stratakv/client/grpc'
import { reportAndWait } from './client-program.mjs'

const [, , pd, ...prefixes] = process.argv
const value = new Uint8Array(32 * 1024).fill(120)

const client = await connect({ pd: [pd] })
for (let round = 0; round < 80; round++)
  for (const prefix of prefixes)
    await client.txn((txn) => {
      for (let index = 0; index < 8; index++) txn.put(`${prefix}${round}-${index}`, value)
    })
await client.close()
await reportAndWait({})
