// @module-tag low-risk
// @module-tag long
import { readdir } from 'node:fs/promises'
import { v1 } from '@stratakv/api-v2'
import {
  ClosedError,
  type File,
  InvalidArgumentError,
  type KvEngine,
  noopWaiterManager,
  noTelemetry,
  systemClock,
  systemRandom,
  unlimitedAdmission,
} from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { startRpcServer } from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { createMemoryClusterRecords, createMemoryDisk, createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { createLockTable } from '@stratakv/pessimistic-lock'
import { openRaftEngine } from '@stratakv/raft-engine'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { type Parts, PlacementDriverNode, StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { prometheusTelemetry } from '@stratakv/telemetry'
import { faultyFileSystem, InProcessNetwork } from '@stratakv/testkit'
import { createReferenceChecksum, createReferenceCompressor } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import {
  becomesVoter,
  blames,
  failedOpen,
  failedRestart,
  fastReplication,
  freeAddress,
  inMemory,
  recording,
  temporaryDirectory,
  text,
} from './support/composition.ts'
import { anyPorts } from './support/test-node.ts'

const [clock, random] = [systemClock(), systemRandom()]

async function openStandalonePd() {
  const pd = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:1'] },
  )
  return { pd, [Symbol.asyncDispose]: () => pd.close() }
}

/** What the replacements on the stores of one cluster share. */
type Shared = { readonly network: InProcessNetwork } & Pick<Awaited<ReturnType<typeof openStandalonePd>>, 'pd'>

const customEngine: Required<Parts>['engine'] = ({ directory }) => openRocksdbEngine({ path: directory })
const customLog: Required<Parts>['raftLog'] = ({ directory, fileSystem, clock }) =>
  openRaftEngine({ fileSystem, clock }, { directory })

/** For each part, a replacement and the method that the node must call on it. The type demands every part. */
const cases: {
  readonly [Name in keyof Parts]-?: { readonly calls: string; replacement(shared: Shared): Required<Parts>[Name] }
} = {
  engine: { calls: 'write', replacement: () => customEngine },
  raftLog: { calls: 'write', replacement: () => customLog },
  fileSystem: { calls: 'open', replacement: () => () => createNodeFileSystem() },
  checksum: { calls: 'crc32', replacement: () => () => createReferenceChecksum() },
  compressor: { calls: 'compressInto', replacement: () => () => createReferenceCompressor() },
  flowControl: { calls: 'admit', replacement: () => () => unlimitedAdmission() },
  lockTable: { calls: 'forRegion', replacement: () => () => createLockTable({ telemetry: noTelemetry() }) },
  waiterManager: {
    calls: 'cancel',
    replacement: () => () => ({ ...noopWaiterManager(), supports: { waits: true }, cancel() {} }),
  },
  apiVersion: { calls: 'checkKeys', replacement: () => () => v1() },
  transport: {
    calls: 'sendSnapshot',
    replacement:
      ({ network }) =>
      ({ storeId }) =>
        network.connect(storeId),
  },
  placementDriver: {
    calls: 'timestamps',
    replacement:
      ({ pd }) =>
      () =>
        pd,
  },
  rpc: {
    calls: 'stream',
    replacement:
      () =>
      ({ defer }) => {
        const rpc = grpcRpc({ clock, random })
        defer(() => rpc.close())
        return rpc
      },
  },
  listener: {
    calls: '',
    replacement:
      () =>
      async ({ methods, defer }) => {
        const server = await startRpcServer(
          { clock, methods, onUnexpectedError() {} },
          { host: '127.0.0.1', port: 0, maxReceiveBytes: 1 << 24, maxConcurrentStreams: 100 },
        )
        defer(() => server.close(0))
        return { address: `127.0.0.1:${server.port}` }
      },
  },
  diskSpace: { calls: 'call', replacement: () => () => async () => ({ capacityBytes: 1e12, availableBytes: 1e12 }) },
  eventLoop: { calls: 'schedule', replacement: () => () => ({ schedule: (poll) => void setImmediate(poll) }) },
  clock: { calls: 'after', replacement: () => () => systemClock() },
  random: { calls: 'uint32', replacement: () => () => systemRandom() },
  telemetry: { calls: 'counter', replacement: () => () => prometheusTelemetry({ clock }, { processMetrics: false }) },
}
const names = Object.keys(cases) as (keyof Parts)[]

type AnyFactory = (context: { createDefault(): Promise<object> }) => object | Promise<object>

describe.each(['replaced', 'wrapped'])('a %s part is used, and the node still replicates', (mode) => {
  it.each(names)('%s', async (name) => {
    await using directory = await temporaryDirectory()
    await using standalone = await openStandalonePd()
    const shared = { pd: standalone.pd, network: new InProcessNetwork({ clock }) }
    const create: AnyFactory =
      mode === 'replaced' ? (cases[name].replacement(shared) as AnyFactory) : ({ createDefault }) => createDefault()
    const calls = new Set<PropertyKey>()
    const listenerAddresses: unknown[] = []
    const factory: AnyFactory = async (context) => {
      const part = await create(context)
      if ('address' in part) listenerAddresses.push(part.address)
      return recording(part, calls)
    }
    const open = async (store: string, config = {}) => {
      const earlierCalls = new Set(calls)
      const node = await StorageNode.open({
        dataDir: `${directory.path}/${store}`,
        config: { ...anyPorts, ...fastReplication, ...config },
        parts: { [name]: factory },
        defaultApiVersion: 1,
      })
      // The known-answer test at open does not count as a use.
      if (name === 'checksum' || name === 'compressor')
        for (const call of calls) if (!earlierCalls.has(call)) calls.delete(call)
      return node
    }
    await using first = await open('first')
    const { pd } = await first.serve()
    const large = 'compressible '.repeat(2000)
    await first.raw.put('before', large)
    await using second = await open('second', pd === '' ? {} : { 'pd.endpoints': [pd] })
    await second.serve()
    await becomesVoter(second)
    await second.txn(
      async (txn) => {
        await txn.getForUpdate('after')
        txn.put('after', 'joined')
      },
      { mode: 'pessimistic' },
    )
    expect(text(await (await first.snapshot()).get('after'))).toBe('joined')
    // Locks are released through the waiter manager only while it has waiters, but a rollback always cancels waits.
    const abandoned = await second.begin({ mode: 'pessimistic' })
    await abandoned.getForUpdate('after')
    await abandoned.rollback()
    const replicated = await second.store.engine.get('default', new TextEncoder().encode('zbefore'))
    expect(text(replicated)).toBe(large)
    // A listener has no methods: the other store has reached this one at the address that it returned.
    if (name !== 'listener') expect([...calls]).toContain(cases[name].calls)
    else expect(listenerAddresses[1]).toBe((await first.placementDriver.store(second.store.storeId))!.address)
  })
})

describe('a part factory', () => {
  const namesAtOpen = names.filter((name) => name !== 'listener')

  it.each(namesAtOpen)(
    'for %s that throws after createDefault fails the start and releases the default',
    async (name) => {
      const factory: AnyFactory = async ({ createDefault }) => {
        await createDefault()
        throw new Error('broken')
      }
      expect(await failedRestart({ parts: { [name]: factory } })).toEqual(blames(`part ${name}`, 'broken'))
    },
  )

  it.each(namesAtOpen)('for %s that returns something else is rejected', async (name) => {
    const error = await failedRestart({ parts: { [name]: () => ({}) } })
    expect(error).toBeInstanceOf(InvalidArgumentError)
    expect(error.message).toContain(`parts.${name}()`)
  })

  it('for an API version that does not state its capabilities is rejected', async () => {
    const apiVersion: Parts['apiVersion'] = async ({ createDefault }) => ({
      ...(await createDefault()),
      hasTransactions: undefined as never,
    })
    const error = await failedRestart({ parts: { apiVersion } })
    expect(error.message).toContain('parts.apiVersion().hasTransactions')
  })

  it('for the listener that throws fails serve and closes its port', async () => {
    let address = ''
    const listener: Parts['listener'] = async ({ createDefault }) => {
      address = (await createDefault()).address
      throw new Error('broken')
    }
    await using node = await StorageNode.open({ config: inMemory, parts: { listener } })
    await expect(node.serve()).rejects.toEqual(blames('part listener', 'broken'))
    await freeAddress(address)
  })

  it('gets one default, which is released even if the factory did not await it', async () => {
    const defaults: Promise<KvEngine>[] = []
    const engine: Parts['engine'] = ({ createDefault }) => {
      defaults.push(createDefault(), createDefault())
      throw new Error('broken')
    }
    await failedRestart({ parts: { engine } })
    expect(await defaults[0]).toBe(await defaults[1])
    await expect((await defaults[0]!).write([], { sync: true })).rejects.toBeInstanceOf(ClosedError)
  })

  it('decides whether the node admits a write', async () => {
    const keys: unknown[] = []
    const flowControl: Parts['flowControl'] = () => ({
      ...unlimitedAdmission(),
      admit: ({ firstKey }) => (keys.push(firstKey) === 1 ? { retryAfterMs: 1 } : 'admitted'),
    })
    await using node = await StorageNode.open({ config: inMemory, parts: { flowControl } })
    await node.raw.put('key', 'value')
    expect(keys, 'the rejected attempt and its retry').toHaveLength(2)
  })

  it('can replace the cluster records of the default PD', async () => {
    const records = createMemoryClusterRecords()
    const placementDriver: Parts['placementDriver'] = async ({ createDefault }) => {
      const pd = recording(await createDefault(), new Set())
      return new Proxy(pd, { get: (_, name) => (name === 'records' ? records : Reflect.get(pd, name)) })
    }
    await using node = await StorageNode.open({ config: inMemory, parts: { placementDriver } })
    expect(node.store.records).toBe(records)
  })
})

function withMethod<T extends object, Name extends keyof T>(target: T, name: Name, method: T[Name]): T {
  const original = recording(target, new Set())
  return new Proxy(target, { get: (_, key) => (key === name ? method : Reflect.get(original, key)) })
}

describe('a setting that the default part implements', () => {
  it.each<[keyof Parts, string, unknown]>([
    ['engine', 'storage.block-cache.capacity', 1 << 21],
    ['raftLog', 'raft-engine.target-file-size', 1 << 20],
    ['fileSystem', 'storage.io-backend', 'node'],
    ['flowControl', 'storage.flow-control.l0-files-threshold', 3],
    ['waiterManager', 'pessimistic-txn.wait-for-lock-timeout', 5000],
    ['transport', 'server.snap-max-write-bytes-per-sec', 1000],
    ['placementDriver', 'pd.endpoints', ['127.0.0.1:1']],
  ])('is rejected unless the replacement of %s reads %s', async (name, key, value) => {
    await using standalone = await openStandalonePd()
    await using first = await temporaryDirectory()
    await using second = await temporaryDirectory()
    const ignoring = cases[name].replacement({ network: new InProcessNetwork({ clock }), pd: standalone.pd })
    const config = { [key]: value }
    const error = await failedOpen({ dataDir: first.path, config, parts: { [name]: ignoring } })
    expect(error).toEqual(blames(`part ${name}`, `the config sets ${key}`))
    const reading = (context: { config: { current: Record<string, unknown> } }) => {
      expect(context.config.current[key]).toEqual(value)
      return ignoring(context as never)
    }
    await using fresh = await openStandalonePd()
    const parts = { placementDriver: () => fresh.pd, [name]: reading }
    await (await StorageNode.open({ dataDir: second.path, config, parts })).close()
  })

  it('processMetrics is rejected unless the replacement of telemetry reads it', async () => {
    const open = (telemetry: Required<Parts>['telemetry']) => ({
      config: inMemory,
      processMetrics: true,
      parts: { telemetry },
    })
    const create = () => prometheusTelemetry({ clock }, { processMetrics: false })
    expect(await failedOpen(open(create))).toEqual(blames('part telemetry', 'processMetrics'))
    await using _ = await StorageNode.open(
      open(({ processMetrics }) => {
        expect(processMetrics).toBe(true)
        return create()
      }),
    )
  })

  it('the directory of a standalone PD is rejected with the memory engine', async () => {
    await expect(PlacementDriverNode.open({ config: inMemory, directory: 'pd' })).rejects.toThrow('options.directory')
  })
})

describe('a faulty part', () => {
  const [checksum, compressor] = [createReferenceChecksum(), createReferenceCompressor()]

  it.each<[string, string, object]>([
    ['checksum', 'is signed', { ...checksum, crc32: (data: Uint8Array, seed = 0) => checksum.crc32(data, seed) | 0 }],
    ['checksum', 'is async', { ...checksum, crc32: async (data: Uint8Array) => checksum.crc32(data) }],
    ['checksum', 'has another polynomial', { ...checksum, crc32: checksum.crc32c }],
    ['checksum', 'ignores the seed', { ...checksum, crc32c: (data: Uint8Array) => checksum.crc32c(data) }],
    ['compressor', 'writes no LZ4', { ...compressor, compressInto: () => 1 }],
    ['compressor', 'reads no LZ4', { ...compressor, decompress: (block: Uint8Array) => block }],
  ])('%s that %s is rejected, and the data is kept', async (name, _, part) => {
    expect(await failedRestart({ parts: { [name]: () => part } })).toEqual(blames(`part ${name}`, 'known-answer test'))
  })

  it.each<[string, (file: File) => File['readAt']]>([
    [
      'flips a bit in large reads',
      (file) => async (target, offset) => {
        const readBytes = await file.readAt(target, offset)
        if (readBytes > 100) target[100]! ^= 1
        return readBytes
      },
    ],
    ['returns short reads', (file) => (target, offset) => file.readAt(target.subarray(0, 64), offset)],
    ['ignores the offset of a view', (file) => (target, offset) => file.readAt(new Uint8Array(target.buffer), offset)],
  ])('fileSystem that %s of the Raft log is rejected, and the data is kept', async (_, faultyRead) => {
    const fileSystem: Parts['fileSystem'] = async ({ createDefault }) => {
      const fs = await createDefault()
      return withMethod(fs, 'open', async (path, mode) => {
        const file = await fs.open(path, mode)
        return path.includes('/raft-engine/') ? withMethod(file, 'readAt', faultyRead(file)) : file
      })
    }
    expect(await failedRestart({ parts: { fileSystem } })).toEqual(blames('part fileSystem', 'read-back test'))
  })

  it('list that is an instance of a class is rejected', async () => {
    class Custom {
      engine() {
        return createMemoryEngine()
      }
    }
    await expect(StorageNode.open({ config: inMemory, parts: new Custom() })).rejects.toThrow('must be a plain object')
  })

  it.each<[string, () => object]>([
    ['engine', createMemoryEngine],
    ['raftLog', createMemoryRaftLog],
    ['transport', () => new InProcessNetwork({ clock }).connect(1)],
  ])('%s that another node uses is rejected, and that node keeps working', async (name, create) => {
    const part = create()
    const options = { config: inMemory, parts: { [name]: () => part } }
    await using first = await StorageNode.open(options)
    expect(await failedOpen(options)).toEqual(blames(`part ${name}`, 'another node uses'))
    await first.raw.put('key', 'value')
    expect(text(await first.raw.get('key'))).toBe('value')
  })

  it.each<[string, string, () => unknown]>([
    ['admit', 'a promise', () => Promise.reject(new Error('broken'))],
    ['admit', 'true', () => true],
    ['admit', 'undefined', () => undefined],
    ['charge', 'true', () => true],
  ])('flowControl whose %s returns %s fails the write without a retry', async (method, result, decide) => {
    let count = 0
    const counted = () => {
      count++
      return decide()
    }
    const flowControl = () => ({ ...unlimitedAdmission(), [method]: counted })
    await using node = await StorageNode.open({ config: inMemory, parts: { flowControl } })
    await expect(node.raw.put('key', 'value')).rejects.toThrow(new RegExp(`${method} .flowControl.*got ${result}`))
    await expect(node.txn((txn) => txn.put('key', 'value'))).rejects.toThrow('flowControl')
    if (method === 'admit') expect(count, 'one attempt for each of the two writes').toBe(2)
  })

  it.each<[string, () => unknown]>([
    ['broken', () => Promise.reject(new Error('broken'))],
    ['result must be an object, got 5', () => 5],
  ])('diskSpace is named in the error: %s', async (reason, measure) => {
    const parts = { diskSpace: () => measure as never }
    expect(await failedOpen({ config: inMemory, parts })).toEqual(blames('part diskSpace', reason))
  })
})

describe('parts that do not fit together', () => {
  it.each<[string, Parts]>([
    ['fileSystem', { fileSystem: () => createMemoryDisk({ random }) }],
    ['raftLog', { raftLog: () => createMemoryRaftLog() }],
    ['engine', { engine: () => createMemoryEngine() }],
  ])('a volatile %s in a data directory', async (name, parts) => {
    await using directory = await temporaryDirectory()
    expect(await failedOpen({ dataDir: directory.path, parts })).toEqual(blames(`part ${name}`, 'not durable'))
    await (await StorageNode.open({ dataDir: directory.path })).close()
    expect(await failedRestart({ parts })).toEqual(blames(`part ${name}`, ''))
  })

  it('a durable part in a node with storage.engine = "memory"', async () => {
    await using directory = await temporaryDirectory()
    const engine = () => openRocksdbEngine({ path: directory.path })
    const fail = (parts: Parts) => failedOpen({ config: inMemory, parts })
    expect(await fail({ engine })).toEqual(blames('part engine', 'it is durable'))
    await (await engine()).close()
    expect(await fail({ engine: customEngine })).toEqual(blames('part engine', 'needs a directory'))
    expect(await fail({ fileSystem: () => createNodeFileSystem() })).toEqual(blames('part fileSystem', 'it is durable'))
    expect(await fail({ compressor: () => createReferenceCompressor() })).toEqual(
      blames('part compressor', 'Raft Engine'),
    )
  })

  it('a custom engine in a directory of the default one, which it does not get to see', async () => {
    let files: string[] | undefined
    const engine: Parts['engine'] = async (context) => {
      files = await readdir(context.directory)
      return customEngine(context)
    }
    const error = await failedRestart({ parts: { engine } })
    expect(error).toHaveProperty('code', 'SERVER_ENGINE_MISMATCH')
    expect(error.message).toContain('but the node uses a custom engine part')
    expect(files).toEqual([])
  })

  it('the default engine in a directory of a custom one', async () => {
    for (const parts of [{}, { engine: ({ createDefault }) => createDefault() }] satisfies Parts[]) {
      const error = await failedRestart({ parts }, { parts: { engine: customEngine } })
      expect(error).toHaveProperty('code', 'SERVER_ENGINE_MISMATCH')
      expect(error.message).toContain('created with a custom engine part')
    }
  })

  it('an empty engine in a directory that holds a store', async () => {
    await using elsewhere = await temporaryDirectory()
    const empty = () => openRocksdbEngine({ path: elsewhere.path })
    const error = await failedRestart({ parts: { engine: empty } }, { parts: { engine: customEngine } })
    expect(error).toEqual(blames('part engine', 'it is empty'))
    const engine: Parts['engine'] = ({ createDefault }) => createDefault().then(empty)
    expect(await failedRestart({ parts: { engine } })).toEqual(blames('part engine', 'it is empty'))
  })

  it('another Raft log than the one that the directory has', async () => {
    const custom = { parts: { raftLog: customLog } }
    expect(await failedRestart(custom)).toEqual(blames('part raftLog', 'a different log engine'))
    expect(await failedRestart({}, custom)).toEqual(blames('part raftLog', 'a different log engine'))
  })

  it('schedulers without an embedded PD', async () => {
    await using standalone = await openStandalonePd()
    const schedulers = [{ name: 'idle', kind: 'leader', plan: () => [] }] as const
    for (const options of [
      { config: { ...inMemory, 'pd.endpoints': ['127.0.0.1:1'] } },
      { config: inMemory, parts: { placementDriver: () => standalone.pd } },
    ])
      expect(await failedOpen({ ...options, schedulers })).toEqual(blames('scheduler idle', 'no embedded PD'))
  })
})

describe.each<[string, Parts, Parts]>([
  ['default', {}, { engine: customEngine }],
  ['custom', { engine: customEngine }, { engine: ({ createDefault }) => createDefault() }],
])('a first start with the %s engine that stops at a write of the marker', (kind, parts, otherParts) => {
  const writeCount = kind === 'default' ? 2 : 3
  const stoppingAt = (nth: number, dataDir: string): StorageNodeOptions => {
    const rule = { on: 'rename', path: /STRATAKV$/, nth, fault: { type: 'error', errno: 'EIO' } } as const
    const fileSystem = () => faultyFileSystem(createNodeFileSystem(), { random, rules: [rule] })
    return { dataDir, parts: { ...parts, fileSystem } }
  }

  it.each(Array.from({ length: writeCount }, (_, index) => index + 1))(
    'can be repeated after write %i',
    async (nth) => {
      await using directory = await temporaryDirectory()
      expect((await failedOpen(stoppingAt(nth, directory.path))).message).toContain('STRATAKV')
      await using node = await StorageNode.open({ dataDir: directory.path, parts })
      await node.raw.put('key', 'value')
    },
  )

  it('keeps its engine once the store has joined the cluster', async () => {
    await using directory = await temporaryDirectory()
    await failedOpen(stoppingAt(writeCount, directory.path))
    expect(await failedOpen({ dataDir: directory.path, parts: otherParts })).toHaveProperty(
      'code',
      'SERVER_ENGINE_MISMATCH',
    )
  })
})

it('a node with a custom engine and transport restarts after it stopped while it applied a snapshot', async () => {
  await using directory = await temporaryDirectory()
  const network = new InProcessNetwork({ clock })
  const transport: Parts['transport'] = ({ storeId }) => network.connect(storeId)
  const config = { ...anyPorts, ...fastReplication, 'server.graceful-shutdown-timeout': 500 }
  await using first = await StorageNode.open({
    config: { ...config, ...inMemory },
    parts: { transport },
    defaultApiVersion: 1,
  })
  await first.raw.put('key', 'value')
  const joining = { ...config, 'pd.endpoints': [(await first.serve()).pd] }
  const open = (engine: typeof customEngine) =>
    StorageNode.open({ dataDir: directory.path, config: joining, parts: { transport, engine } })
  const stopping = await open(async (context) => {
    const engine = await customEngine(context)
    const write = engine.write.bind(engine)
    // The first user data comes from the snapshot. Failing there leaves on disk what a kill would.
    engine.write = (batch, options) =>
      batch.some((change) => change.cf === 'default' && 'key' in change && text(change.key) === 'zkey')
        ? Promise.reject(new Error('stopped'))
        : write(batch, options)
    return engine
  })
  await stopping.failed
  await stopping.close()
  for (let restart = 0; restart < 2; restart++) {
    await using node = await open(customEngine)
    await becomesVoter(node)
    expect(text(await node.store.engine.get('default', new TextEncoder().encode('zkey')))).toBe('value')
  }
})
