// abandoned-lock.mjs PD: a client that crashes between the two phases of a commit. The stores must refuse `KvCommit`
// meanwhile. The key stays locked on disk.
import { connect } from '@stratakv/client/grpc'
import { untilEnd } from './client-program.mjs'

const key = 'left behind'
const client = await connect({ pd: [process.argv[2]] })
const txn = await client.begin({ asyncCommit: false, onePhaseCommit: false })
txn.put(key, 'half a transfer')
txn.commit().catch(() => {})
await untilEnd({ key })
process.exit()
