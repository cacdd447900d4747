// Prints the packages that are loaded after a minimal node has run, and then after a default one.
import { Session } from 'node:inspector'
import { noMemoryLocks, noopWaiterManager, unlimitedAdmission } from '@stratakv/core'
import { type Parts, StorageNode } from '@stratakv/server'

const parts: Parts = {
  flowControl: () => unlimitedAdmission(),
  lockTable: () => ({ forRegion: () => noMemoryLocks(), locks: () => [], observer: {}, removeRange() {} }),
  waiterManager: () => noopWaiterManager(),
}
const loaded = new Set<string | undefined>()
const session = new Session()
session.connect()
session.on('Debugger.scriptParsed', ({ params }) => loaded.add(/packages\/([^/]+)\/src/.exec(params.url)?.[1]))
session.post('Debugger.enable')

for (const options of [{ modules: [], parts }, {}]) {
  await using node = await StorageNode.open({ config: { 'storage.engine': 'memory' }, ...options })
  await node.raw.put('a', 'b')
  console.log([...loaded].join(' '))
}
