// @module-tag low-risk
// @module-tag slow
import { fork } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PdHttpClient, type PdRegions } from '@stratakv/client/pd-http'
import { describe, vi } from 'vitest'
import { appCases, type Deployment } from './app-cases.ts'

const temporaryDirectory = () => mkdtemp(join(tmpdir(), 'word-count-'))

describe('in memory', () => appCases(async () => ({ location: ':memory:' })))

describe('on disk', { tags: ['long'] }, () =>
  appCases(async () => {
    const location = await temporaryDirectory()
    return { location, stop: () => rm(location, { recursive: true }) }
  }),
)

describe('on three nodes, of which the leader is killed', { tags: ['long'] }, () => appCases(startCluster))

/** The port is below the ephemeral range, so that no outgoing connection takes it before its node does. */
async function freeAddress(fromPort: number): Promise<string> {
  const port = fromPort + randomInt(1000)
  const server = createServer().listen(port, '127.0.0.1')
  const isFree = await once(server, 'listening').then(Boolean, () => false)
  await new Promise((resolve) => server.close(resolve))
  return isFree ? `127.0.0.1:${port}` : freeAddress(fromPort)
}

async function startCluster(): Promise<Deployment> {
  const directory = await temporaryDirectory()
  const pdAddresses = await Promise.all([11_000, 12_000, 13_000].map(freeAddress))
  const nodes = await Promise.all(
    pdAddresses.map(async (pdAddress, index) => {
      const config = { 'embedded-pd.join': pdAddresses, 'embedded-pd.addr': pdAddress, 'server.addr': '127.0.0.1:0' }
      const options = { dataDir: join(directory, String(index)), config }
      const child = fork(join(import.meta.dirname, 'node-process.mjs'), [JSON.stringify(options)])
      const exited = once(child, 'exit')
      const failed = exited.then(() => Promise.reject(new Error(`node ${index} has exited`)))
      const [storeId] = await Promise.race([once(child, 'message'), failed])
      const kill = async () => {
        child.kill('SIGKILL')
        await exited
      }
      return { storeId, kill }
    }),
  )
  const pd = new PdHttpClient({ endpoints: pdAddresses })
  const onlyRegion = async () => (await pd.get<PdRegions>('/regions')).regions?.[0]
  // The cluster tolerates the loss of a node once the region has three voters that are up to date.
  const isReplicated = async () => {
    const { peers = [], pending_peers } = (await onlyRegion()) ?? {}
    return peers.filter(({ role_name }) => role_name === 'Voter').length - (pending_peers?.length ?? 0) === 3
  }
  await vi.waitUntil(isReplicated, { timeout: 600_000 })
  return {
    location: `tikv://${pdAddresses.join(',')}`,
    async injectFault() {
      const { leader } = (await onlyRegion())!
      await nodes.find(({ storeId }) => storeId === leader!.store_id)!.kill()
    },
    async stop() {
      await Promise.all(nodes.map((node) => node.kill()))
      await rm(directory, { recursive: true })
    },
  }
}
