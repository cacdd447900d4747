import { UndeterminedCommitError, WriteConflictError } from '@stratakv/client'
import type { LocalCommit } from '@stratakv/client/internal'
import { encodeKey } from '@stratakv/mvcc'
import { StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { localCommit } from '../src/embedded/local-commit.ts'

const bytes = (text: string) => new TextEncoder().encode(text)

describe.each([1, 2] as const)('a local commit in API V%i', (apiVersion) => {
  async function openClient(wrap = (commit: LocalCommit) => commit) {
    const node = await StorageNode.open({ config: { 'storage.engine': 'memory', 'storage.api-version': apiVersion } })
    const commit = wrap(localCommit(internalsOf(node.store)))
    const outcomes: string[] = []
    const client = node.store.createClient({
      keyspace: apiVersion === 2 ? { id: 0, name: 'DEFAULT' } : undefined,
      txn: { maxBackoffMs: 200 },
      async localCommit(...args) {
        const outcome = await commit(...args)
        outcomes.push(typeof outcome === 'bigint' ? 'committed' : outcome)
        return outcome
      },
    })
    onTestFinished(() => client.close().then(() => node.close()))
    const put = async (...keys: string[]) => {
      const txn = await client.begin()
      for (const key of keys) txn.put(key, 'value')
      return txn.commit()
    }
    return { node, client, outcomes, put }
  }

  it('follows a split, and leaves a transaction in two regions to the client', async () => {
    const { node, outcomes, put } = await openClient()
    const outcomeOf = (...keys: string[]) => put(...keys).then(() => outcomes.splice(0))
    expect(await outcomeOf('a', 'z')).toEqual(['committed'])

    await node.store.split(node.store.regions[0]!, [encodeKey(bytes(apiVersion === 2 ? 'x\0\0\0m' : 'm'))])
    expect(await outcomeOf('b'), 'with the route from before the split').toEqual(['no-effect'])
    expect(await outcomeOf('c'), 'in the left region').toEqual(['committed'])
    expect(await outcomeOf('y'), 'in the right region').toEqual(['committed'])
    expect(await outcomeOf('d', 'x'), 'in both regions').toEqual(['no-effect'])
    expect(await (await node.snapshot()).batchGet([...'abcdxyz'])).toEqual(new Array(7).fill(bytes('value')))
  })

  it('reports a conflict, and does not commit into a snapshot that was taken before', async () => {
    const { client, put } = await openClient()
    const [loser, other] = [await client.begin(), await client.begin()]
    loser.put('a', 'lost')
    other.put('b', 'later')
    await put('a')
    await expect(loser.commit()).rejects.toThrow(WriteConflictError)
    const snapshot = await client.snapshot()
    await other.commit()
    expect(await snapshot.batchGet(['a', 'b'])).toEqual([bytes('value'), undefined])
  })

  it.each([false, true])('commits once after an unknown outcome, which had an effect: %s', async (hasEffect) => {
    const { client, put } = await openClient((commit) => async (...args) => {
      if (hasEffect) await commit(...args)
      return 'unknown'
    })
    const commitTs = (await put('a', 'b'))!
    const read = async (at: bigint) => (await client.snapshot({ at })).batchGet(['a', 'b'])
    expect(await read(commitTs - 1n)).toEqual([undefined, undefined])
    expect(await read(commitTs)).toEqual([bytes('value'), bytes('value')])
  })

  it('is undetermined if the store closes after an unknown outcome', async () => {
    const { node, put } = await openClient(() => () => node.close().then(() => 'unknown'))
    await expect(put('a')).rejects.toThrow(UndeterminedCommitError)
  })
})

it('warns once while the Raft log hangs, and commits afterwards', async () => {
  const clock = simulatedClock()
  let hang: Promise<void> | undefined
  let resume = () => {}
  await using node = await StorageNode.open({
    config: { 'storage.engine': 'memory', 'storage.api-version': 1 },
    parts: {
      clock: () => clock,
      async raftLog({ createDefault }) {
        const log = await createDefault()
        const write = log.write.bind(log)
        log.write = async (...args) => {
          await hang
          return write(...args)
        }
        return log
      },
    },
  })
  await using client = node.store.createClient({ localCommit: localCommit(internalsOf(node.store)) })
  await client.txn((txn) => txn.put('a', 'old'))
  hang = new Promise((resolve) => {
    resume = resolve
  })
  onTestFinished(resume)
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  const done = ['a', 'b'].map((key) => client.txn((txn) => txn.put(key, 'new')))
  for (let seconds = 0; seconds < 35; seconds++) {
    await new Promise(setImmediate)
    await clock.advance(1000)
  }
  resume()
  expect(warn.mock.calls).toEqual([[expect.stringContaining('30 s'), { code: 'KV_DISK_HANG' }]])
  await Promise.all(done)
  expect(await (await client.snapshot()).batchGet(['a', 'b'])).toEqual([bytes('new'), bytes('new')])
})
