// @module-tag long
import { cp, readdir, readFile } from 'node:fs/promises'
import { silentLogger } from '@stratakv/core'
import { describeMember } from '@stratakv/pd-server'
import { StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { expect, it, onTestFinished } from 'vitest'
import { fastReplication, freeAddress, temporaryDirectory } from '../support/composition.ts'

it('a node is a full member again after starts with an empty, an old and a foreign directory', async () => {
  const root = await temporaryDirectory()
  const addresses = await Promise.all(Array.from({ length: 6 }, () => freeAddress()))
  const join = addresses.slice(0, 3)
  const nodes: StorageNode[] = []
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.close()))
    await root[Symbol.asyncDispose]()
  })
  const at = (name: string | number) => `${root.path}/${name}`
  /** Starts one of the three nodes at its usual addresses, by default in its own directory. */
  const start = async (index: number, name: string | number = index, options: StorageNodeOptions = {}) => {
    const own = { 'embedded-pd.addr': join[index]!, 'server.addr': addresses[3 + index]! }
    const config = { ...fastReplication, ...own, 'embedded-pd.join': join, 'storage.api-version': 1 } as const
    const node = await StorageNode.open({ dataDir: at(name), config, ...options })
    nodes[index] = node
    await node.serve()
  }
  const memberIds = async () => {
    const { members } = await nodes[0]!.store.pdHttp.get<{ members: { member_id: number }[] }>('/members')
    return members.map((member) => member.member_id).sort()
  }

  await Promise.all([0, 1, 2].map((index) => start(index)))
  const voters = () => nodes[2]!.store.regions[0]?.peers.filter(({ role }) => role === 'voter')
  await expect.poll(voters).toHaveLength(3)
  const members = await memberIds()

  // Keeps a copy of the third node's directory, which the node's next start makes outdated.
  await nodes[2]!.close()
  await cp(at(2), at('old'), { recursive: true })
  await start(2)
  const startCount = async () => Number(await readFile(`${at(2)}/STARTS`, 'utf8').catch(() => 0))
  const copied = await startCount()
  await expect.poll(startCount).toBeGreaterThan(copied)
  await nodes[2]!.close()

  // With an empty directory, the node waits for an operator. The test aborts it there.
  const stop = new AbortController()
  const stopIfWaiting = (message: string) => void (/to be removed|address is free/.test(message) && stop.abort())
  const logger = { ...silentLogger(), info: stopIfWaiting, error: stopIfWaiting }
  await expect(start(2, 'empty', { logger, signal: stop.signal })).rejects.toThrow('abort')
  expect(await memberIds()).toEqual(members)

  const outdated = (subject: string) => ({
    code: 'SERVER_DATA_DIRECTORY_OUTDATED',
    message: expect.stringContaining(subject),
  })
  await expect(start(2, 'old')).rejects.toMatchObject(outdated('this PD member'))
  const storeOnly = { config: { 'server.addr': addresses[5]!, 'pd.endpoints': join } }
  await expect(start(2, 'old', storeOnly)).rejects.toMatchObject(outdated('this store'))

  await (await StorageNode.open({ dataDir: at('foreign') })).close()
  await expect(start(2, 'foreign')).rejects.toMatchObject({ code: 'SERVER_DATA_DIRECTORY_CLUSTER' })

  // The old copy's vote could elect a leader.
  await nodes[1]!.close()
  const leaderOf = async () => (await describeMember(nodes[0]!.store.rpc, join[0]!, 10_000))?.leader
  await expect.poll(leaderOf, { timeout: 30_000 }).toBeUndefined()
  const log = () =>
    readdir(`${at('old')}/pd/raft`).then((names) =>
      Promise.all(names.map((name) => readFile(`${at('old')}/pd/raft/${name}`))),
    )
  const logBefore = await log()
  await expect(start(2, 'old')).rejects.toMatchObject(outdated('this PD member'))
  expect(await log()).toEqual(logBefore)
  await start(1)

  // Without the second node, both quorums need the third.
  await start(2)
  await nodes[1]!.close()
  await nodes[0]!.txn((txn) => txn.put('key', 'value'))
  expect(await memberIds()).toEqual(members)
})
