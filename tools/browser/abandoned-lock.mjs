// abandoned-lock.mjs PD: a client that crashes between the two phases of a commit. The stores must reject `KvCommit`
// meanwhile. The key stays locked on disk.
import { connect } from '@stratakv/client/grpc'
import { reportAndWait } from './client-program.mjs'

const key = 'left behind'
const client = await connect({ pd: [process.argv[2]] })
const txn = await client.begin({ asyncCommit: false, onePhaseCommit: false })
txn.put(key, 'half a transfer')
txn.commit().catch(() => {})
await reportAndWait({ key })
process.exit()
