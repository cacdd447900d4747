import { runInNewContext } from 'node:vm'
import * as clientApi from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { InvalidArgumentError, StrataError } from '@stratakv/core'
import * as grpc from '@stratakv/grpc'
import { createMemoryEngine } from '@stratakv/memory'
import * as server from '@stratakv/server'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { anything } from './support/argument-types.ts'
import { serveTestNode } from './support/test-node.ts'

const { StorageNode } = server
const config = { 'storage.engine': 'memory', 'storage.api-version': 2 } as const

/** Checks that the call throws or rejects with an InvalidArgumentError that names `argument`. */
async function expectInvalid(argument: string, call: () => unknown): Promise<void> {
  const outcome = (async () => call())()
  await expect(outcome, String(call)).rejects.toBeInstanceOf(InvalidArgumentError)
  await expect(outcome).rejects.toMatchObject({ argument })
}

async function keysOf(pairs: AsyncIterable<{ key: Uint8Array }>): Promise<string[]> {
  const keys: string[] = []
  for await (const { key } of pairs) keys.push(Buffer.from(key).toString())
  return keys
}

describe('arguments of the client', () => {
  it('rejects invalid keys and values without affecting later calls', async () => {
    await using node = await StorageNode.open({ config })
    const detached = new Uint8Array(1)
    structuredClone(detached, { transfer: [detached.buffer] })
    for (const wrong of [42, ['a'], '\ud800', detached, new Proxy(new Uint8Array(1), {})] as never[]) {
      await expectInvalid('key', () => node.raw.get(wrong))
      await expectInvalid('value', () => node.txn((txn) => txn.put('a', wrong)))
      await expectInvalid('pairs[1].value', () =>
        node.raw.batchPut([
          { key: 'a', value: 'a' },
          { key: 'b', value: wrong },
        ]),
      )
    }
    await node.raw.put('c', 'c')
    expect(await keysOf(node.raw.scan({}))).toEqual(['c'])
  })

  it('deletes everything only with allowAll', async () => {
    await using node = await StorageNode.open({ config })
    await node.raw.put('z', 'kept')
    await expectInvalid('range', () => node.raw.deleteRange('a' as never, 'b' as never))
    for (const [argument, range] of [
      ['range', {}],
      ['range', { prefix: undefined }],
      ['range', { prefix: '' }],
      ['range', { start: '', end: new Uint8Array(0) }],
      ['range.gte', { gte: 'a', lt: 'b' }],
      ['range.end', { start: 'a', end: undefined }],
      ['range.start', { start: 'b', end: 'a' }],
      ['range.prefix', { prefix: 'z', start: 'zz' }],
    ] as const) {
      await expectInvalid(argument, () => node.raw.deleteRange(range as never))
    }
    await expectInvalid('range.prefix', () => node.raw.deleteRange({ prefix: undefined } as never, { allowAll: true }))
    expect(await keysOf(node.raw.scan({}))).toEqual(['z'])
    await node.raw.deleteRange({}, { allowAll: true })
    expect(await keysOf(node.raw.scan({}))).toEqual([])
  })

  it('rejects options that it would ignore', async () => {
    await using node = await StorageNode.open({ config })
    await expectInvalid('range.limit', () => node.raw.scan({ start: 'a', limit: 1 } as never))
    await expectInvalid('options.ttlSeconds', () => node.raw.batchPut([], { ttlSeconds: 1 } as never))
    // @ts-expect-error Transactional keys have no TTL.
    await expectInvalid('options.ttlSeconds', () => node.txn((txn) => txn.put('a', 'a', { ttlSeconds: 1 })))
    // @ts-expect-error It takes one key.
    await expectInvalid('key', () => node.txn((txn) => txn.delete('a', 'b')))
    await expectInvalid('options.dataDir', () => StorageNode.open({ config, dataDir: 'unused' }))
    await expectInvalid('options.dataDir', () => StorageNode.open({ dataDir: 'a\0' }))
    await expectInvalid('options.lockWaitTimeoutMs', () => node.txn(() => {}, { lockWaitTimeoutMs: 1 }))
    await expectInvalid('work', () => node.txn(function* () {}))
    await expectInvalid('options.retention.name', () =>
      node.changes({ retention: { name: 'a'.repeat(2000), ttlSeconds: 1 } }),
    )
    await expectInvalid('options.ageMs', () => node.snapshot({ at: 1n, ageMs: 1 }))
    await expectInvalid('options.start', () => node.changes({ start: 'b', end: 'a' }))
  })

  it('ignores surplus arguments, so that a method works as a callback', async () => {
    await using node = await StorageNode.open({ config })
    await node.raw.put('a', 'a')
    await node.txn((txn) => ['a', 'b'].forEach(txn.delete, txn))
    await node.txn((txn) => new Map([['value', 'key']]).forEach(txn.put, txn))
    expect(await keysOf((await node.snapshot()).scan({}))).toEqual(['key'])
  })

  it('accepts bytes and options from another realm', async () => {
    await using node = await StorageNode.open({ config })
    await node.raw.put(runInNewContext('Uint8Array.of(97)'), 'a', runInNewContext('({ atomic: true })'))
    expect(await keysOf(node.raw.scan({}))).toEqual(['a'])
  })

  it('copies the range and options of a scan before it returns', async () => {
    await using node = await StorageNode.open({ config })
    for (const key of ['a1', 'a2', 'b1']) {
      await node.raw.put(key, key)
      await node.txn((txn) => txn.put(key, key))
    }
    for (const reader of [node.raw, await node.begin(), await node.snapshot()]) {
      const [prefix, options] = [Buffer.from('a'), { limit: 1 }]
      const scan = reader.scan({ prefix }, options)
      prefix.write('b')
      options.limit = 2
      expect(await keysOf(scan)).toEqual(['a1'])
    }
  })

  it('locks all keys of a call or none', async () => {
    await using node = await StorageNode.open({ config })
    const txn = await node.begin({ maxEntries: 1 })
    await expectInvalid('keys[1]', () => txn.lock('a', 1 as never))
    expect(() => txn.lock('a', 'b')).toThrow(clientApi.TransactionTooLargeError)
    expect(await txn.commit(), 'the commit timestamp of a transaction without locks').toBeUndefined()
  })

  it('does not drop a batch when an option of the client is undefined or 0', async () => {
    await using served = await serveTestNode()
    const pd = [served.endpoints.pd]
    await expectInvalid('options.raw.maxConcurrentRequests', () => connect({ pd, raw: { maxConcurrentRequests: 0 } }))
    await using client = await connect({
      pd,
      raw: { maxConcurrentRequests: undefined },
      grpc: { connectionsPerAddress: undefined },
    } as never)
    await client.raw.batchPut([{ key: 'a', value: 'a' }])
    expect(await keysOf(client.raw.scan({}))).toEqual(['a'])
  })

  it.each([[['127.0.0.1:1']], [['127.0.0.1:1', 'localhost:2']]])(
    'reports that %j refuse the connection',
    async (pd) => {
      await expect(connect({ pd })).rejects.toMatchObject({
        code: 'PD_CLIENT_UNAVAILABLE',
        message: `cannot connect to PD at ${pd.join(', ')}: connection refused`,
      })
    },
  )

  it('validates the options of connect before it connects', async () => {
    const pd = ['127.0.0.1:1']
    for (const [argument, options] of [
      ['options', pd],
      ['options.pd', undefined],
      ['options.pd', { pd: pd[0] }],
      ['options.pd', { pd: [] }],
      ['options.pd[0]', { pd: ['127.0.0.1'] }],
      ['options.pd[0]', { pd: ['127.0.0.1:1,127.0.0.1:2'] }],
      ['options.pd[1]', { pd: ['127.0.0.1:1', ' 127.0.0.1:2'] }],
      ['options.pd[0]', { pd: ['https://127.0.0.1:1'] }],
      ['options.security', { pd, security: {} }],
      ['options.grpc.security.ca', { pd, grpc: { security: { ca: 'ca.pem' } } }],
      ['options.grpc.security', { pd, grpc: { security: { certPath: 'cert.pem' } } }],
    ] as const) {
      await expectInvalid(argument, () => connect(options as never))
    }
  })
})

describe('arguments of the server and of gRPC', () => {
  it('does not open the default directory for malformed options', async () => {
    await expectInvalid('options', () => StorageNode.open('./mydata' as never))
    await expectInvalid('options.datadir', () => StorageNode.open({ config, datadir: './mydata' } as never))
    await expectInvalid('options.config', () => StorageNode.open({ config: new Map() as never }))
    await expectInvalid('options.faults', () => StorageNode.open({ config, faults: {} } as never))
    await expectInvalid('options.modules', () => StorageNode.open({ config, modules: false as never }))
  })

  it('opens a node or throws a typed error for any value of an option', async () => {
    const option = fc.constantFrom(
      'dataDir',
      'configFile',
      'logger',
      'signal',
      'parts',
      'modules',
      'schedulers',
      'processMetrics',
      'unknown',
    )
    await fc.assert(
      fc.property(option, anything, (name, value) =>
        StorageNode.open({ config, [name]: value }).then(
          (node) => node.close(),
          (error) => void expect(error).toBeInstanceOf(InvalidArgumentError),
        ),
      ),
    )
  })

  it('accepts any value of a configuration key or throws a typed error', async () => {
    const schema = server.configSchema()
    await fc.assert(
      fc.property(fc.constantFrom(...schema.keys.keys()), anything, (key, value) => {
        try {
          schema.complete({ [key]: value })
        } catch (error) {
          if (!(error instanceof StrataError)) throw error
        }
      }),
      { numRuns: 1000 },
    )
  })

  it('validates the parts and the configuration before it uses a part', async () => {
    const engine = createMemoryEngine()
    const parts = { engine: () => engine }
    const open = (options: object) => StorageNode.open({ config, parts, ...options })
    await expectInvalid('options.parts.logEngine', () => open({ parts: { ...parts, logEngine: () => {} } }))
    await expectInvalid('options.parts.raftLog', () => open({ parts: { ...parts, raftLog: {} } }))
    await expectInvalid('options.config', () => open({ config: [] }))
    await expect(open({ config: { ...config, 'storage.api-version': '2' } })).rejects.toThrow(server.ConfigValueError)
    // The engine has not been closed, as it would be after a failed start.
    await engine.write([], { sync: false })
    await engine.close()
  })

  it('rejects what a module would otherwise persist or replicate in the wrong form', async () => {
    await using node = await StorageNode.open({ config })
    const { store, placementDriver } = node
    const [region] = store.regions
    const context = { regionId: region!.id, epoch: region!.epoch, peer: region!.peers[0]! }
    await expectInvalid('onStage', () => store.kv.write(context, [], { sync: true } as never))
    await expectInvalid('keys[0]', () => store.split(region!, ['m' as never]))
    await expectInvalid('text', () => store.records!.replace('name', 0, {} as never))
    await expectInvalid('safePoint', () => placementDriver.updateServiceSafePoint('mine', undefined as never, 600))
    await expectInvalid('safePoint', () => placementDriver.updateGcSafePoint(1 as never))
    await node.raw.put('still', 'running')
  })

  it('rejects TLS settings that would have no effect', async () => {
    await expectInvalid('options.allowedCommonNames', () =>
      grpc.ServerSecurity.open(
        { onRejected() {}, onReloadError() {} },
        { certPath: 'a', keyPath: 'b', allowedCommonNames: ['tidb'] },
      ),
    )
  })
})
