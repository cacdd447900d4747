import { type Change, type ChangeBatch, type Changes, ChangesUnavailableError, type TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { composeTimestamp } from '@stratakv/core'
import { afterEach, describe, expect, it } from 'vitest'
import { type Config, StorageNode } from '../src/index.ts'

const text = new TextDecoder()
const anyPort = '127.0.0.1:0'
const opened: AsyncDisposable[] = []

afterEach(async () => {
  for (const one of opened.splice(0).reverse()) await one[Symbol.asyncDispose]()
})

async function openNode(config: Partial<Config> = {}): Promise<StorageNode> {
  const addresses = { 'server.addr': anyPort, 'embedded-pd.addr': anyPort, 'server.status-addr': '' }
  const node = await StorageNode.open({
    defaultApiVersion: 1,
    config: { 'storage.engine': 'memory', ...addresses, ...config },
  })
  opened.push(node)
  return node
}

function show({ kind, key, value }: Change): string {
  return `${kind} ${text.decode(key)} ${value === undefined ? 'deleted' : text.decode(value)}`
}

async function take(changes: Changes, count: number): Promise<string[]> {
  const seen: string[] = []
  for await (const change of changes) {
    seen.push(show(change))
    if (seen.length === count) break
  }
  return seen
}

async function write({ txn }: Pick<TikvClient, 'txn'>): Promise<void> {
  await txn((one) => {
    one.put('b', '1')
    one.put('a', '1')
  })
  await txn((one) => one.delete('a'))
  await txn((one) => one.put('long', 'x'.repeat(1000)))
}

const written = ['txn a 1', 'txn b 1', 'txn a deleted', `txn long ${'x'.repeat(1000)}`]

describe('the change feed of a node', () => {
  it('works in-process, from now on and from an earlier timestamp', async () => {
    const node = await openNode()
    const { timestamp: from } = await node.snapshot()
    const live = take(node.changes({ from }), written.length)
    await write({ txn: (work) => node.txn(work) } as TikvClient)
    expect(await live).toEqual(written)
    expect(await take(node.changes({ from }), written.length)).toEqual(written)
  })

  it('works over gRPC', async () => {
    const { pd } = await (await openNode()).serve()
    const client = await connect({ pd: [pd] })
    opened.push(client)
    const from = await client.timestamp()
    const live = take(client.changes({ from }), written.length)
    await write(client)
    expect(await live).toEqual(written)
  })

  it('combines the raw and transactional changes of a keyspace with API V2', async () => {
    const node = await openNode({ 'storage.api-version': 2 })
    const batches = node.changes({ prefix: 'k' }).batches()[Symbol.asyncIterator]()
    const { checkpoint: from } = (await batches.next()).value as ChangeBatch
    await batches.return?.()
    const live = take(node.changes({ from, prefix: 'k' }), 4)
    await node.raw.put('k1', '1', { ttlSeconds: 100 })
    await node.raw.put('other', '1')
    await node.txn((txn) => txn.put('k2', '2'))
    await node.raw.delete('k1')
    await node.raw.put('k1', '3')
    const changes = await live
    // Raw writes use prefetched timestamps, so they may be ordered before a transaction that committed earlier.
    expect(changes.filter((change) => change.startsWith('raw'))).toEqual(['raw k1 1', 'raw k1 deleted', 'raw k1 3'])
    expect(changes.filter((change) => change.startsWith('txn'))).toEqual(['txn k2 2'])
    expect(await take(node.changes({ from, kind: 'txn' }), 1)).toEqual(['txn k2 2'])
  })

  it('ends when the node closes', async () => {
    const node = await openNode()
    const live = take(node.changes(), 1)
    const ended = expect(live).rejects.toMatchObject({ code: 'CORE_CLOSED' })
    await node.close()
    await ended
  })
})

it('rejects a snapshot or a feed at a future timestamp', async () => {
  const node = await openNode()
  const future = (await node.snapshot()).timestamp + composeTimestamp(60_000, 0)
  await expect(node.snapshot({ at: future })).rejects.toThrow(/options.at is in the future/)
  await expect(take(node.changes({ from: future }), 1)).rejects.toThrow(/options.from is in the future/)
})

it('fails when another cluster takes over its address', async () => {
  const node = await openNode()
  const { pd, store } = await node.serve()
  await using client = await connect({ pd: [pd!] })
  const batches = client.changes().batches()[Symbol.asyncIterator]()
  await batches.next()
  await node.close()
  await (await openNode({ 'embedded-pd.addr': pd!, 'server.addr': store })).serve()
  const drain = async () => {
    while (!(await batches.next()).done);
  }
  await expect(drain()).rejects.toThrow(ChangesUnavailableError)
})

it('a client does not write to another cluster that has taken over its addresses', async () => {
  const node = await openNode()
  const { pd, store } = await node.serve()
  await using client = await connect({ pd: [pd!], raw: { maxBackoffMs: 1000 } })
  await client.raw.put('key', 'value')
  await node.close()
  const other = await openNode({ 'embedded-pd.addr': pd!, 'server.addr': store })
  await other.serve()
  await expect(client.raw.put('key', 'value')).rejects.toThrow()
  expect(await other.raw.get('key')).toBe(undefined)
})
