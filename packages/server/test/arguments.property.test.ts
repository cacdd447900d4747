// @module-tag low-risk
// @module-tag slow

import { devNull } from 'node:os'
import type {
  BaseTransaction,
  Bytes,
  Changes,
  CompareAndSwap,
  KeyRangeInput,
  KeyValue,
  RawPair,
  RawScanOptions,
  TikvClient,
} from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { InvalidArgumentError, jsonMessage, StrataError, textResponse, unary } from '@stratakv/core'
import { healthMethods } from '@stratakv/proto'
import { defaultModules, keyTypes, type Module, type ModuleContext, StorageNode } from '@stratakv/server'
import { optionalCommandNames } from '@stratakv/tikv-service'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  type ArgumentType,
  anything,
  arrayOf,
  oneOf,
  optional,
  parameters,
  record,
  scalar,
} from './support/argument-types.ts'
import { anyPorts } from './support/test-node.ts'

const isBytes = (value: unknown) =>
  value instanceof Uint8Array || (typeof value === 'string' && Buffer.from(value).toString() === value)
const isCount = (value: unknown) => Number.isSafeInteger(value) && (value as number) >= 0
const isRecord = (value: unknown) => Boolean(value) && [null, Object.prototype].includes(Object.getPrototypeOf(value))
const bytes = scalar(isBytes, 'a', 'ab', 'b', 'new', '🔑', Buffer.from('c'), Uint8Array.of(0xff))
const flag = oneOf(true, false)
const count = scalar(isCount, 1, 2)
const large = scalar(isCount, 100_000)
const name = scalar((value) => typeof value === 'string', 'DEFAULT')
const duration = scalar((value) => typeof value === 'number' && value >= 0, 60_000)
const timestamp = scalar((value) => typeof value === 'bigint' && BigInt.asUintN(64, value) === value, 1n)
const unset = (type: ArgumentType) => ({ ...type, valid: fc.constant(undefined) })
const bounds = { start: scalar(isBytes, 'a', 'ab'), end: scalar(isBytes, 'b', 'd'), prefix: unset(bytes) }
const range = {
  ...record(bounds),
  valid: fc.oneof(record(bounds, 'end').valid, record({ prefix: bytes }, 'prefix').valid),
}
const signal = scalar((value) => value instanceof AbortSignal, new AbortController().signal)
const options = (fields: Record<string, ArgumentType> = {}) => optional(record({ signal, ...fields }))
const rawOptions = (fields: Record<string, ArgumentType> = {}) => options({ columnFamily: unset(name), ...fields })
const readFrom = oneOf('leader', 'follower')
// The model has no clock, so no value may expire during a run.
const ttlSeconds = {
  ...large,
  mutated: anything.filter((value) => !isCount(value) || value === 0 || (value as number) > 1000),
}
const paging = { pageSize: count, keyOnly: flag }
const runOptions = options({
  mode: oneOf('optimistic', 'pessimistic'),
  lockWaitTimeoutMs: unset(duration),
  asyncCommit: flag,
  onePhaseCommit: flag,
  maxEntries: large,
  maxEntryBytes: large,
  maxTransactionBytes: large,
})

/** Values by key, both in hex, which sorts like the bytes. */
type Model = Map<string, string>

interface Method {
  readonly signature: ArgumentType
  /** Applies a successful call to the model and checks its result. */
  readonly effect?: (model: Model, result: never, ...args: never[]) => unknown
}

const method = (types: ArgumentType[], effect: Method['effect'] = () => {}): Method => ({
  signature: parameters(...types),
  effect,
})
const hex = (value: Bytes) => Buffer.from(value).toString('hex')
const hexPairs = (pairs: KeyValue[]) => pairs.map(({ key, value }) => [hex(key), hex(value)])

function select(model: Model, { start = '', end = '', prefix = '' }: KeyRangeInput = {}, keyOnly = false) {
  return [...model.keys()]
    .sort()
    .filter((key) => key.startsWith(hex(prefix)) && key >= hex(start) && (end.length === 0 || key < hex(end)))
    .map((key) => [key, keyOnly ? '' : model.get(key)!] as const)
}

const got = (model: Model, value: Uint8Array | undefined, key: Bytes) =>
  expect(value && hex(value)).toBe(model.get(hex(key)))
const gotAll = (model: Model, values: Uint8Array[], keys: Bytes[]) =>
  keys.map((key, index) => got(model, values[index], key))
const put = (model: Model, _: unknown, key: Bytes, value: Bytes) => model.set(hex(key), hex(value))
const deleted = (model: Model, _: unknown, key: Bytes) => model.delete(hex(key))
const scanned =
  (direction: 'forward' | 'reverse') =>
  (model: Model, pairs: KeyValue[], keys: KeyRangeInput, given?: RawScanOptions) => {
    const all = select(model, keys, given?.keyOnly)
    expect(hexPairs(pairs)).toEqual((direction === 'reverse' ? all.reverse() : all).slice(0, given?.limit))
  }

const rawMethods = {
  get: method([bytes, rawOptions({ readFrom })], got),
  batchGet: method([arrayOf(bytes), rawOptions({ readFrom })], gotAll),
  getKeyTtl: method([bytes, rawOptions()], (model, ttl, key: Bytes) =>
    expect(ttl !== undefined).toBe(model.has(hex(key))),
  ),
  put: method([bytes, bytes, rawOptions({ atomic: flag, ttlSeconds })], put),
  batchPut: method(
    [arrayOf(record({ key: bytes, value: bytes, ttlSeconds }, 'key', 'value')), rawOptions({ atomic: flag })],
    (model, _, pairs: RawPair[]) => pairs.map(({ key, value }) => put(model, _, key, value)),
  ),
  delete: method([bytes, rawOptions({ atomic: flag })], deleted),
  batchDelete: method([arrayOf(bytes), rawOptions({ atomic: flag })], (model, _, keys: Bytes[]) =>
    keys.map((key) => deleted(model, _, key)),
  ),
  deleteRange: method(
    [range, rawOptions({ allowAll: flag })],
    (model, _, keys: KeyRangeInput, given?: { allowAll?: boolean }) => {
      if (!keys.start?.length && !keys.end?.length && !keys.prefix?.length) expect(given?.allowAll).toBe(true)
      for (const [key] of select(model, keys)) model.delete(key)
    },
  ),
  compareAndSwap: method(
    [bytes, record({ previous: bytes, value: bytes }, 'value'), rawOptions({ atomic: flag, ttlSeconds })],
    (model, _, key: Bytes, { previous, value }: CompareAndSwap) => {
      if (model.get(hex(key)) === (previous && hex(previous))) put(model, _, key, value)
    },
  ),
  scan: method([range, rawOptions({ ...paging, readFrom, limit: count })], scanned('forward')),
  reverseScan: method([range, rawOptions({ ...paging, readFrom, limit: count })], scanned('reverse')),
  batchScan: method(
    [arrayOf(range), count, rawOptions({ ...paging, readFrom })],
    (model, found: KeyValue[][], ranges: KeyRangeInput[], limit: number, given?: RawScanOptions) =>
      ranges.map((keys, index) => scanned('forward')(model, found[index]!, keys, { ...given, limit })),
  ),
  checksum: method([range, options()], (model, sum: { pairCount: number }, keys: KeyRangeInput) =>
    expect(sum.pairCount).toBe(select(model, keys).length),
  ),
}

const snapshotMethods = {
  get: method([bytes, options()], got),
  batchGet: method([arrayOf(bytes), options()], gotAll),
  scan: method([optional(range), options({ ...paging, limit: count })], scanned('forward')),
  reverseScan: method([optional(range), options({ ...paging, limit: count })], scanned('reverse')),
}

const release: Method = { signature: { ...parameters(), allows: () => true } }
const txnMethods = {
  ...snapshotMethods,
  put: method([bytes, bytes], put),
  insert: method([scalar(isBytes, 'new'), bytes], put),
  delete: method([bytes], deleted),
  commit: method([options()]),
  rollback: release,
  [Symbol.asyncDispose]: release,
}

const work = (txn: BaseTransaction) => txn.put('work', 'done')
const pairs = arrayOf(record({ key: bytes, value: bytes }, 'key', 'value'))
const iterablePairs = {
  ...pairs,
  allows: (value: unknown) =>
    typeof value === 'object' && Symbol.iterator in Object(value) && pairs.allows([...(value as Iterable<unknown>)]),
}
const ignored = { encode: () => new Uint8Array(0), decode() {} }
const touch = { name: 'touch', input: ignored, output: ignored }
const toucher: Module = {
  name: 'toucher',
  setup: ({ command }) => command(touch, (_, { key, client }) => client.txn((txn) => txn.put(key, 'touched'))),
}
const sharedMethods = {
  call: method([oneOf(touch), bytes, scalar(() => true, 1), options()], (model, _, _command, key: Bytes) =>
    put(model, _, key, 'touched'),
  ),
  import: method(
    [iterablePairs, options({ sortBufferBytes: large, concurrency: count })],
    (model, _, given: RawPair[]) => [...given].map(({ key, value }) => put(model, _, key, value)),
  ),
  txn: method(
    [scalar((value) => typeof value === 'function', work), runOptions],
    (model, _, given: unknown) => given === work && put(model, _, 'work', 'done'),
  ),
  begin: method([runOptions], (_, txn: BaseTransaction) => txn.rollback()),
  snapshot: method([options({ at: unset(timestamp), ageMs: duration, isolation: oneOf('si', 'rc'), readFrom })]),
  changes: method([
    options({
      ...bounds,
      from: timestamp,
      kind: oneOf('raw', 'txn'),
      retention: record({ name, ttlSeconds: count }, 'name', 'ttlSeconds'),
      maxBufferBytes: large,
      maxSpillBytes: large,
      checkpointIntervalMs: duration,
    }),
  ]),
  close: release,
  [Symbol.asyncDispose]: release,
}

interface Fixture {
  readonly node: StorageNode
  readonly client: TikvClient
  readonly pd: string
}

interface Subject {
  readonly methods: Record<string | symbol, Method>
  /** @param closes the call will close the object, so it must not be the fixture's own */
  open(fixture: Fixture, closes: boolean): object | Promise<object>
}

const config = { ...anyPorts, 'storage.engine': 'memory', 'storage.api-version': 2 } as const
const subjects: Record<string, Subject> = {
  'an embedded RawClient': { methods: rawMethods, open: ({ node }) => node.raw },
  'a RawClient over gRPC': { methods: rawMethods, open: ({ client }) => client.raw },
  Snapshot: { methods: snapshotMethods, open: ({ client }) => client.snapshot() },
  Transaction: { methods: { ...txnMethods, lock: { signature: arrayOf(bytes) } }, open: ({ node }) => node.begin() },
  PessimisticTransaction: {
    methods: {
      ...txnMethods,
      lock: method([arrayOf(bytes), options({ lockWaitTimeoutMs: duration })], gotAll),
      getForUpdate: method([bytes, options({ lockWaitTimeoutMs: duration })], got),
    },
    open: ({ client }) => client.begin({ mode: 'pessimistic' }),
  },
  Changes: {
    methods: { batches: method([]), [Symbol.asyncIterator]: release },
    open: ({ client }): Changes => client.changes(),
  },
  TikvClient: {
    methods: {
      ...sharedMethods,
      versions: method([bytes, options()]),
      timestamp: method([options()]),
      resolveLocksBefore: method([timestamp, optional(range), options({ pageSize: count })]),
      gc: method([options({ keepSeconds: count })]),
    },
    open: ({ client, pd }, closes) => (closes ? connect({ pd: [pd] }) : client),
  },
  StorageNode: {
    methods: {
      ...sharedMethods,
      keyspace: method([name]),
      serve: method([]),
      module: method([scalar((value) => typeof value === 'string', 'gc', 'cdc')]),
      changeConfig: method([scalar(isRecord, {}, { 'pessimistic-txn.pipelined': true })]),
    },
    open: ({ node }, closes) => (closes ? StorageNode.open({ config }) : node),
  },
}

/** `protected` and `@internal` exist only at compile time. */
const notPublic: unknown[] = [
  'constructor',
  'decideTxn',
  'commitBuffer',
  'releaseLocks',
  'abort',
  'checkActive',
  'readAt',
  'usedKeys',
]

function methodsOf(target: object): (string | symbol)[] {
  if (target === Object.prototype) return []
  const own = Reflect.ownKeys(target).filter(
    (key) => typeof Object.getOwnPropertyDescriptor(target, key)!.value === 'function' && !notPublic.includes(key),
  )
  return [...own, ...methodsOf(Object.getPrototypeOf(target))]
}

async function collect(pairs: AsyncIterable<KeyValue>): Promise<KeyValue[]> {
  const all: KeyValue[] = []
  for await (const pair of pairs) all.push(pair)
  return all
}

const initial = ['a', 'ab', 'b', 'c', 'z'].map((key) => ({ key, value: key }))
const initialModel = (): Model => new Map(initial.map(({ key, value }) => [hex(key), hex(value)]))

/** Compares the stored data with the models, and restores the initial data for the next call. */
async function verifyAndReset(node: StorageNode, models: { raw: Model; txn: Model }): Promise<void> {
  const raw = await collect(node.raw.scan({}))
  const txn = await collect((await node.snapshot()).scan())
  const expected = String(select(initialModel()))
  if (String(hexPairs(raw)) !== expected) {
    await node.raw.batchDelete(raw.map(({ key }) => key))
    await node.raw.batchPut(initial)
  }
  if (String(hexPairs(txn)) !== expected) {
    await node.txn((reset) => {
      for (const { key } of txn) reset.delete(key)
      for (const { key, value } of initial) reset.put(key, value)
    })
  }
  expect({ raw: hexPairs(raw), txn: hexPairs(txn) }).toEqual({ raw: select(models.raw), txn: select(models.txn) })
}

async function invoke(target: object, key: string | symbol, args: unknown[]): Promise<unknown> {
  try {
    const result = await Reflect.apply(Reflect.get(target, key), target, args)
    return key === 'scan' || key === 'reverseScan' ? await collect(result as AsyncIterable<KeyValue>) : result
  } finally {
    // Also after an error, so that anything a failed call left in the transaction becomes visible.
    const txn = target as BaseTransaction
    if (txn.state === 'active') await txn.commit()
  }
}

/**
 * Calls each public method with valid and mutated arguments. Arguments that its signature forbids must cause an
 * InvalidArgumentError, valid ones must succeed, and the stored data must match the model after every call.
 */
async function checkSubject({ methods, open }: Subject, numRuns: number): Promise<void> {
  await using node = await StorageNode.open({ config, modules: [...defaultModules(), toucher] })
  const { pd } = await node.serve()
  await using client = await connect({ pd: [pd], keyspace: 'DEFAULT' })
  const fixture = { node, client, pd }
  // A GC call that advances the safe point takes 100 s.
  await node.placementDriver.updateServiceSafePoint('test', 0n, 3600)
  await verifyAndReset(node, { raw: new Map(), txn: new Map() })
  const keys = new Set(methodsOf(await open(fixture, false)))
  expect(keys, 'every public method needs an entry in this test').toEqual(new Set(Reflect.ownKeys(methods)))
  for (const key of keys) {
    const { signature, effect } = methods[key]!
    const closes = methods[key] === release
    const calls = fc.oneof(
      signature.valid.map((args) => ({ key, args, isValid: true })),
      { arbitrary: signature.mutated.filter(Array.isArray).map((args) => ({ key, args, isValid: false })), weight: 3 },
    )
    const property = fc.property(calls, async ({ args, isValid }) => {
      const models = { raw: initialModel(), txn: initialModel() }
      const [outcome] = await Promise.allSettled([invoke(await open(fixture, closes), key, args as unknown[])])
      try {
        if (!signature.allows(args))
          expect(outcome).toEqual({ status: 'rejected', reason: expect.any(InvalidArgumentError) })
        else if (outcome.status === 'fulfilled') {
          await effect?.(methods === rawMethods ? models.raw : models.txn, outcome.value as never, ...(args as never[]))
        } else if (isValid || !(outcome.reason instanceof StrataError)) throw outcome.reason
      } finally {
        await verifyAndReset(node, models)
      }
    })
    await fc.assert(property, { numRuns: closes ? numRuns / 10 : numRuns })
  }
}

describe('with arbitrary arguments, a call works or throws a typed error, and the data matches a model', () => {
  for (const [title, subject] of Object.entries(subjects)) {
    it(`every method of ${title}`, () => checkSubject(subject, 20))
    it(`every method of ${title}, with many values`, { tags: ['long'] }, () => checkSubject(subject, 400))
  }
})

const callback = (...valid: unknown[]) => scalar((value) => typeof value === 'function', ...valid)
const nonEmptyName = (valid: string) => scalar((value) => typeof value === 'string' && value !== '', valid)
/** Limits the valid arrays to one element, for elements whose names must be unique. */
const listOf = (type: ArgumentType) => ({
  ...arrayOf(type),
  valid: fc.array(type.valid, { maxLength: 1 }),
  mutated: fc.oneof(anything, { arbitrary: fc.tuple(type.mutated), weight: 3 }),
})
const allOf = (names: string[], type: ArgumentType) => record(Object.fromEntries(names.map((each) => [each, type])))
const useDefault = ({ createDefault }: { createDefault(): unknown }) => createDefault()
const partNames = [
  'engine',
  'raftLog',
  'fileSystem',
  'checksum',
  'flowControl',
  'lockTable',
  'waiterManager',
  'apiVersion',
  'transport',
  'placementDriver',
  'rpc',
  'listener',
  'diskSpace',
  'eventLoop',
  'clock',
  'random',
  'telemetry',
]
const interceptorNames = [
  'command',
  'portCommand',
  'rawPut',
  'storeMethod',
  'pdMethod',
  'pdHttp',
  'kv',
  'safeTs',
  'destroyRange',
]

const moduleType = record(
  {
    name: nonEmptyName('custom'),
    requires: { ...arrayOf(nonEmptyName('gc')), valid: fc.constant([]) },
    config: scalar(isRecord, {}, { 'custom.enable': keyTypes.flag(true, 'Enables it.') }),
    setup: callback(() => {}),
  },
  'name',
  'setup',
)
const schedulerFields = record(
  { name: nonEmptyName('custom'), kind: oneOf('leader', 'region', 'hot-region'), plan: callback(() => []) },
  'name',
  'kind',
  'plan',
)
const schedulerType: ArgumentType = {
  ...schedulerFields,
  // A scheduler may be an instance of a class, with members of its own.
  allows(value) {
    const { name, kind, plan } = Object(value)
    return schedulerFields.allows({ name, kind, plan })
  },
}
const compositionOptions: Record<string, ArgumentType> = {
  parts: allOf(partNames, callback(useDefault)),
  modules: listOf(moduleType),
  schedulers: listOf(schedulerType),
}

const hook = parameters(callback(() => {}))
const binding = unary({ ...healthMethods.check, path: '/custom.Service/Check' }, () => ({ status: 1 }))
const commandNames = [...optionalCommandNames]
const contextMethods: Record<string, ArgumentType> = {
  defer: hook,
  beforeStart: hook,
  onStart: hook,
  onServe: hook,
  module: parameters(name),
  service: parameters(listOf(oneOf(binding))),
  commands: parameters(
    allOf(
      commandNames,
      callback(() => ({})),
    ),
  ),
  command: parameters(
    oneOf({ name: 'custom', input: jsonMessage(), output: jsonMessage() }),
    callback(() => {}),
  ),
  openLogFile: parameters(
    oneOf({ path: devNull, configKey: 'custom.log', maxSizeBytes: 0, maxDays: 0, maxBackupCount: 0 }),
  ),
  intercept: parameters(
    allOf(
      interceptorNames,
      callback((next: unknown) => next),
    ),
  ),
  route: listOf(
    record(
      {
        method: oneOf('GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'ALL'),
        path: scalar((value) => typeof value === 'string' && value.startsWith('/'), '/custom', '/custom/:id', '/*'),
        access: oneOf('anyone', 'scrapers', 'pd-clients', 'admin'),
        port: oneOf('status', 'pd', 'all'),
        handle: callback(() => textResponse(200, '')),
      },
      'method',
      'path',
      'handle',
    ),
  ),
}

/** Checks that a node with a valid value works, and that any other value either works or causes a typed error. */
function checkComposition(type: ArgumentType, numRuns: number, toOptions: (value: never) => object): Promise<void> {
  const values = fc.oneof(
    type.valid.map((value) => ({ value, isValid: true })),
    { arbitrary: type.mutated.map((value) => ({ value, isValid: false })), weight: 3 },
  )
  const run = async (value: unknown) => {
    await using node = await StorageNode.open({
      config: { ...config, 'server.status-addr': '' },
      ...toOptions(value as never),
    })
    await node.serve()
    await node.raw.put('a', 'b')
    expect(hex((await node.raw.get('a'))!)).toBe(hex('b'))
  }
  const property = fc.property(values, async ({ value, isValid }) => {
    if (!type.allows(value)) await expect(run(value)).rejects.toBeInstanceOf(InvalidArgumentError)
    else
      await run(value).catch((error) => {
        if (isValid || !(error instanceof StrataError)) throw error
      })
  })
  return fc.assert(property, { numRuns })
}

describe('with an arbitrary composition, a node works or throws a typed error', () => {
  const check = (title: string, type: ArgumentType, toOptions: (value: never) => object) => {
    it(title, () => checkComposition(type, 20, toOptions))
    it(`${title}, with many values`, { tags: ['long'] }, () => checkComposition(type, 400, toOptions))
  }
  for (const [option, type] of Object.entries(compositionOptions))
    check(`the option ${option}`, optional(type), (value) => ({ [option]: value }))
  for (const [key, type] of Object.entries(contextMethods)) {
    check(`ModuleContext.${key}`, { ...type, mutated: type.mutated.filter(Array.isArray) }, (args: unknown[]) => ({
      modules: [{ name: 'custom', setup: (node) => Reflect.get(node, key)(...args) } satisfies Module],
    }))
  }

  it('covers every method of ModuleContext that has parameters', async () => {
    await using node = await StorageNode.open({ config, modules: [{ name: 'custom', setup: (context) => context }] })
    const methods = methodsOf(node.module<ModuleContext>('custom'))
    expect(new Set(methods)).toEqual(
      new Set([...Object.keys(contextMethods), 'pdLeader', 'pdRecords', 'enforceAccess', 'disableExtensions']),
    )
  })
})
