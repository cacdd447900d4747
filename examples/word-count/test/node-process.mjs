// One node of the test's cluster, with the defaults of `stratakv server --join`. It sends its store ID once it serves.
import { StorageNode } from '@stratakv/server'

process.once('disconnect', () => process.exit(1))
const node = await StorageNode.open({ defaultApiVersion: 1, ...JSON.parse(process.argv[2]) })
await node.serve()
process.send(node.store.storeId)
