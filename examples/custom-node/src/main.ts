import { openCustomNode } from './custom-node.ts'

const { endpoints, close } = await openCustomNode('./custom-node-data')
console.log(`PD ${endpoints.pd}, store ${endpoints.store}; press Ctrl-C to stop`)
process.once('SIGINT', close)
