// @module-tag long
import { type ChildProcess, fork } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { PdHttpClient, type PdRegions } from '@stratakv/client/pd-http'
import { PeerState, RegionLocalState } from '@stratakv/proto/raft-serverpb'
import { dataMaxKey, dataMinKey, regionStateKey } from '@stratakv/raftstore'
import { openSqliteEngine } from '@stratakv/sqlite-engine'
import type { SqliteNodeOptions } from '@stratakv-examples/sqlite-cluster'
import { expect, it, onTestFinished } from 'vitest'

interface RaftState {
  readonly storeId: number
  readonly isLeader: boolean
  readonly appliedIndex: number
  readonly truncatedIndex: number
}

class NodeProcess {
  readonly member: SqliteNodeOptions
  /** Resolves to the signal that ended the process. */
  readonly exited: Promise<string | null>
  readonly #child: ChildProcess

  constructor(member: SqliteNodeOptions, { crashInSnapshot = false } = {}) {
    this.member = member
    this.#child = fork(join(import.meta.dirname, 'sqlite-node.mjs'), [JSON.stringify({ member, crashInSnapshot })])
    this.exited = once(this.#child, 'exit').then(([, signal]) => signal)
    onTestFinished(() => this.kill())
  }

  static async start(member: SqliteNodeOptions): Promise<NodeProcess> {
    const node = new NodeProcess(member)
    await node.#receive()
    return node
  }

  state(): Promise<RaftState> {
    this.#child.send('state')
    return this.#receive()
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.exited
  }

  async #receive<T>(): Promise<T> {
    const failed = this.exited.then(() => Promise.reject(new Error(`the node in ${this.member.dataDir} has exited`)))
    const [message] = await Promise.race([once(this.#child, 'message'), failed])
    return message
  }
}

/** The ports are below the ephemeral range, so that no outgoing connection takes one while its node is down. */
async function freeAddresses(count: number): Promise<string[]> {
  const addresses = new Set<string>()
  while (addresses.size < count) {
    const port = randomInt(10_000, 20_000)
    const server = createServer().listen(port, '127.0.0.1')
    await once(server, 'listening').then(
      () => addresses.add(`127.0.0.1:${port}`),
      () => {},
    )
    await new Promise((resolve) => server.close(resolve))
  }
  return [...addresses]
}

/** Reads the SQLite file of a node that is not running. */
async function inspect({ dataDir }: SqliteNodeOptions, regionId: number) {
  const engine = await openSqliteEngine({ path: join(dataDir, 'engine') })
  try {
    const { state } = RegionLocalState.decode((await engine.get('raft', regionStateKey(regionId)))!)
    return { state, dataBytes: await engine.approximateSizeBytes('default', dataMinKey, dataMaxKey) }
  } finally {
    await engine.close()
  }
}

it('survives a killed leader, and a crash in the middle of applying a snapshot', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'sqlite-cluster-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const addresses = await freeAddresses(6)
  const pdAddresses = addresses.slice(3)
  const nodes = await Promise.all(
    pdAddresses.map((pdAddress, index) => {
      const dataDir = join(directory, `node-${index}`)
      return NodeProcess.start({ dataDir, storeAddress: addresses[index]!, pdAddress, join: pdAddresses })
    }),
  )
  const pd = new PdHttpClient({ endpoints: pdAddresses })
  const onlyRegion = async () => (await pd.get<PdRegions>('/regions')).regions![0]!
  const upToDateVoters = async () => {
    const { peers, pending_peers } = await onlyRegion()
    return peers.filter(({ role_name }) => role_name === 'Voter').length - (pending_peers?.length ?? 0)
  }
  await expect.poll(upToDateVoters).toBe(3)
  const regionId = (await onlyRegion()).id
  await using client = await connect({ pd: pdAddresses })
  const written = new Map<string, string>()
  const put = async (value: string) => {
    const key = `key-${String(written.size).padStart(4, '0')}`
    await client.raw.put(key, value)
    written.set(key, value)
  }
  await put('before the kill')

  let leaderIndex = -1
  await expect
    .poll(async () => {
      leaderIndex = (await Promise.all(nodes.map((node) => node.state()))).findIndex(({ isLeader }) => isLeader)
      return leaderIndex
    })
    .not.toBe(-1)
  const victim = nodes[leaderIndex]!
  const { storeId } = await victim.state()
  await victim.kill()
  const survivors = () => Promise.all(nodes.filter((node) => node !== victim).map((node) => node.state()))
  // A read is safe to repeat until the store and PD have new leaders.
  await expect.poll(() => client.raw.get('key-0000')).toBeDefined()
  await put('after the kill')
  const firstMissedIndex = Math.max(...(await survivors()).map(({ appliedIndex }) => appliedIndex))

  // A snapshot is applied in batches of 1 MiB, so this one needs several.
  for (let count = 0; count < 96; count++) await put(`${count} `.padEnd(32 * 1024, 'x'))
  await expect
    .poll(async () => Math.min(...(await survivors()).map(({ truncatedIndex }) => truncatedIndex)))
    .toBeGreaterThan(firstMissedIndex)

  expect(await new NodeProcess(victim.member, { crashInSnapshot: true }).exited).toBe('SIGKILL')
  const interrupted = await inspect(victim.member, regionId)
  expect(interrupted.state).toBe(PeerState.Applying)
  expect(interrupted.dataBytes).toBeGreaterThan(1024 * 1024)
  expect(interrupted.dataBytes).toBeLessThan(2 * 1024 * 1024)

  // Reads go to the leader, so as the leader, the recovered node must serve every key from its own file.
  const recovered = await NodeProcess.start(victim.member)
  await put('after the recovery')
  await expect
    .poll(async () => {
      if ((await recovered.state()).isLeader) return true
      await pd.change('POST', '/operators', { name: 'transfer-leader', region_id: regionId, to_store_id: storeId })
      return false
    })
    .toBe(true)
  for (const [key, value] of written) expect(new TextDecoder().decode(await client.raw.get(key)), key).toBe(value)
  expect((await recovered.state()).isLeader).toBe(true)
})
