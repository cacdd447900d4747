// node dist/main.js ID DIRECTORY PORT_1 PORT_2 PORT_3
import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { systemClock } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { RaftError, type StateMachine, startReplica } from '@stratakv/raft/replica'
import { openRaftEngine } from '@stratakv/raft-engine'

let count = 0
const machine: StateMachine<number> = {
  apply: () => ++count,
  snapshot: () => Buffer.from(String(count)),
  restore(data) {
    count = Number(Buffer.from(data).toString())
  },
}

const [id, directory = '', ...ports] = process.argv.slice(2)
const urlOf = (member: number) => `http://127.0.0.1:${ports[member - 1]}`

async function send(to: number, body: Uint8Array<ArrayBuffer>) {
  const response = await fetch(`${urlOf(to)}/raft`, { method: 'POST', body, signal: AbortSignal.timeout(5000) })
  if (!response.ok) throw new Error(await response.text())
}
function onError(error: unknown) {
  console.error(error)
  process.exit(1)
}

const log = await openRaftEngine({ fileSystem: createNodeFileSystem(), clock: systemClock() }, { directory })
const options = { id: Number(id), voters: [1, 2, 3], snapshotEntryCount: 20 }
const replica = await startReplica({ log, machine, send, onError, onWarning: console.warn }, options)

createServer(async (request, response) => {
  try {
    if (request.url === '/raft') replica.receive(await buffer(request))
    else if (request.method === 'POST') response.write(`${await replica.propose(Buffer.from('increment'))}\n`)
    else response.write(`${await replica.read(() => count)}\n`)
  } catch (error) {
    const leader = error instanceof RaftError && error.code === 'RAFT_NOT_LEADER' ? replica.leader : undefined
    if (leader === undefined) response.writeHead(503).write(`${error}\n`)
    else response.writeHead(307, { location: urlOf(leader) })
  }
  response.end()
}).listen(Number(ports[options.id - 1]), '127.0.0.1')
