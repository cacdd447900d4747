import { StorageNode } from '@stratakv/server'
import { sqliteNode } from './sqlite-cluster.ts'

const join = ['127.0.0.1:2379', '127.0.0.1:2381', '127.0.0.1:2383']
const index = Number(process.argv[2])
const pdAddress = join[index]
if (pdAddress === undefined) throw new Error('pass the number of this node: 0, 1 or 2')

const storeAddress = `127.0.0.1:${20160 + index}`
const node = await StorageNode.open(sqliteNode({ dataDir: `./data/node-${index}`, storeAddress, pdAddress, join }))
console.log(await node.serve())
process.once('SIGINT', () => node.close())
