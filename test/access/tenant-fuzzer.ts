import assert from 'node:assert/strict'
import {
  emptyBytes,
  type MethodDefinition,
  type Random,
  RpcStatusError,
  randomBelow,
  seededRandom,
  sleep,
  systemClock,
} from '@stratakv/core'
import {
  changeDataMethods,
  deadlockMethods,
  etcdKvMethods,
  etcdLeaseMethods,
  etcdWatchMethods,
  keyspaceMethods,
  pdMethods,
  tikvMethods,
} from '@stratakv/proto'
import { ChangeDataRequest } from '@stratakv/proto/cdcpb'
import { batchedName } from '@stratakv/proto/internal'
import { KvPair, Mutation } from '@stratakv/proto/kvrpcpb'
import { BatchCommandsRequest } from '@stratakv/proto/tikvpb'
import { encodeBytes } from '@stratakv/wasm'
import { bytes, rawKey, type SharedCluster, text, txnKey } from './shared-cluster.ts'

/*
 * The identity `write`, which has the keyspace `shop`, attacks the keyspace `bank`. It knows everything except the
 * marker: the names of the accounts, the regions, and the start timestamps of the running transactions.
 */

/** It fills one group of the memcomparable encoding when it follows a keyspace prefix and four more bytes. */
const marker = 'ZQXJKVWY'
const markerForms = [marker, Buffer.from(marker).toString('hex').toUpperCase(), [...bytes(marker)].join(', ')]
const secretKey = (name: string) => `acct${marker}${name}`
const [tellerCount, accountsPerTeller, attackerCount] = [4, 3, 48]

const maxStalledCount = 40

type Method = MethodDefinition<unknown, unknown>
const asBytes = { encode: (message: Uint8Array) => message, decode: (message: Uint8Array) => message }
const otherMethods = [
  pdMethods,
  keyspaceMethods,
  etcdKvMethods,
  etcdLeaseMethods,
  etcdWatchMethods,
  deadlockMethods,
  changeDataMethods,
].flatMap((table): Method[] => Object.values(table))
const storeMethods: Method[] = [...Object.values(tikvMethods), changeDataMethods.eventFeed]
const batchedNames = new Map(Object.entries(tikvMethods).map(([name, { path }]) => [path, batchedName(name)]))

/** Fills in the fields of any request by their names. */
class RequestGenerator {
  /** Timestamps of the victim's transactions. */
  readonly timestamps: bigint[] = []
  readonly #cluster: SharedCluster
  readonly #random: Random

  constructor(cluster: SharedCluster, random: Random) {
    this.#cluster = cluster
    this.#random = random
  }

  pick<T>(items: readonly T[]): T {
    return items[randomBelow(this.#random, items.length)]!
  }

  oneIn(count: number): boolean {
    return randomBelow(this.#random, count) === 0
  }

  request(method: Method): object {
    const keyOf = method.path.includes('/Raw') !== this.oneIn(20) ? rawKey : txnKey
    const home = this.pick(['shop', 'shop', 'bank'] as const)
    const plainKey = () => {
      if (this.oneIn(25))
        return bytes(
          this.pick([
            '',
            '\0',
            'x',
            'r',
            's',
            'y',
            't',
            'u',
            'x\0\0',
            '/',
            'stratakv/dashboard-token',
            '/stratakv/access/grants/write',
            '/tidb/store/gcworker/saved_safe_point',
          ]),
        )
      const keyspace = this.oneIn(8) ? this.pick(['bank', 'shop', 'blog'] as const) : home
      return keyOf(
        keyspace,
        this.pick([
          '',
          '\0',
          'a',
          'standing',
          'z',
          `acct${randomBelow(this.#random, tellerCount * accountsPerTeller)}`,
        ]),
      )
    }
    const isEncoded = /pdpb|cdcpb/.test(method.path) !== this.oneIn(20)
    const key = () => (isEncoded ? encodeBytes(plainKey()) : plainKey())
    const context = this.#cluster.contextOf(plainKey())
    if (this.oneIn(10)) context.regionEpoch!.version += this.pick([-1, 1])
    if (this.oneIn(10))
      Object.assign(context, {
        apiVersion: this.pick([0, 1, 2]),
        staleRead: this.oneIn(2),
        replicaRead: this.oneIn(2),
        keyspace: { case: 'keyspaceId', value: this.pick([1, 2]) },
      })
    return { ...this.#fill(method.request.decode(emptyBytes) as object, key), ...this.#address(method, context) }
  }

  #address({ path, request }: Method, context: ReturnType<SharedCluster['contextOf']>): object {
    const { regionId, regionEpoch } = context
    if (path.startsWith('/cdcpb')) return { regionId, regionEpoch, kvApi: this.pick([0, 1, 2, 2]), checkpointTs: 0n }
    if (/^\/(pdpb|keyspacepb)/.test(path)) return { header: this.#cluster.header, regionId }
    return 'context' in (request.decode(emptyBytes) as object) ? { context } : {}
  }

  #fill(empty: object, key: () => Uint8Array): object {
    const timestamp = () =>
      this.oneIn(4) ? this.pick([0n, 1n, 2n ** 63n - 1n]) : this.pick(this.timestamps) + this.pick([0n, 0n, 0n, 1n])
    const list = <T>(create: () => T) => Array.from({ length: this.pick([0, 1, 1, 2]) }, create)
    const range = () => {
      const [start, end] = [key(), key()]
      return { startKey: start, endKey: end, start, end }
    }
    const operation = () => ({
      request: { case: 'requestPut', value: this.#fill(etcdKvMethods.put.request.decode(emptyBytes), key) },
    })
    const randomValue = (name: string, unset: unknown): unknown => {
      if (unset instanceof Uint8Array) return name === 'serviceId' ? bytes('gc_worker') : key()
      if (typeof unset === 'bigint') return timestamp()
      if (typeof unset === 'boolean') return this.oneIn(6)
      if (typeof unset === 'number') return /limit|count/i.test(name) ? 10 : this.oneIn(3) ? this.pick([1, 2, 5]) : 0
      if (typeof unset === 'string')
        return name === 'cf' && !this.oneIn(9) ? '' : this.pick(['bank', 'shop', 'write', 'lock'])
      if (/^(keys|secondaries|splitKeys|prevKeys)$/.test(name)) return list(key)
      if (name === 'pairs') return list(() => KvPair.create({ key: key(), value: bytes('0') }))
      if (name === 'mutations')
        return list(() => Mutation.create({ op: this.pick([0, 0, 1, 5, 5]), key: key(), value: bytes('0') }))
      if (name === 'ranges') return list(range)
      if (name === 'keyRange') return range()
      if (name === 'txnInfos' && this.oneIn(3))
        return list(() => ({ txn: timestamp(), status: timestamp(), isTxnFile: false }))
      if (name === 'success' || name === 'failure') return list(operation)
      if (name === 'ids') return list(() => this.pick(this.#cluster.node.store.regions).id)
      return unset
    }
    return Object.fromEntries(Object.entries(empty).map(([name, unset]) => [name, randomValue(name, unset)]))
  }

  /** Damages an encoded message, or appends its fields a second time. */
  mangle(message: Uint8Array, other: () => Uint8Array): Uint8Array {
    if (this.oneIn(3)) return Buffer.concat([message, other()])
    const at = () => randomBelow(this.#random, message.length + 1)
    if (this.oneIn(4)) return message.subarray(0, at())
    const copy = Uint8Array.from(message)
    for (let count = this.pick([1, 1, 2, 5]); count > 0; count--)
      copy[at()] = randomBelow(this.#random, this.pick([4, 256]))
    return copy
  }
}

/** Resolves to the bytes of all responses, and the text of the error. */
async function send(cluster: SharedCluster, method: Method, message: Uint8Array): Promise<Uint8Array[]> {
  const [rpc, address, raw] = [
    cluster.rpc('write'),
    cluster.addressOf(method),
    { path: method.path, kind: method.kind, request: asBytes, response: asBytes },
  ]
  const textOf = (error: unknown) => {
    if (error instanceof RpcStatusError) return bytes(error.message)
    throw error
  }
  if (method.kind === 'unary') return [await Promise.resolve(rpc.unary(address, raw, message)).catch(textOf)]
  return new Promise((resolve) => {
    const received: Uint8Array[] = []
    const stream = rpc.stream(address, raw)
    // A subscription ends with the stream, so it gets time for its first events.
    const timer = systemClock().after(/cdcpb|Watch/.test(method.path) ? 50 : 0, () =>
      method.kind === 'server-stream' ? stream.cancel() : stream.halfClose(),
    )
    stream.onMessage((response) => received.push(response))
    stream.onEnd((error) => {
      timer.cancel()
      resolve(error === undefined ? received : [...received, textOf(error)])
    })
    stream.write(message)
  })
}

/** Opens a stream that never reads. It stays open until the cluster closes, or until `maxStalledCount` newer ones exist. */
function stall(
  cluster: SharedCluster,
  method: Method,
  messages: readonly Uint8Array[],
  stalled: { cancel(): void }[],
): void {
  const stream = cluster
    .rpc('write', 'stalled')
    .stream(cluster.addressOf(method), { ...method, request: asBytes, response: asBytes })
  stream.onMessage(() => {})
  stream.onEnd(() => {})
  stream.pause()
  for (const message of messages) stream.write(message)
  if (stalled.push(stream) > maxStalledCount) stalled.shift()!.cancel()
}

/**
 * Sends `requestCount` requests while the victim runs transactions that never conflict with each other.
 * @throws AssertionError as soon as the attacker has learned or changed something
 */
export async function fuzzTenant(
  cluster: SharedCluster,
  seed: number,
  requestCount: number,
): Promise<{ transferCount: number; deniedCount: number }> {
  const generator = new RequestGenerator(cluster, seededRandom(seed))
  await using bank = await cluster.connect('bank', 'bank')
  const accounts = Array.from({ length: tellerCount * accountsPerTeller }, (_, index) => `acct${index}`)
  const expected = new Map(accounts.map((account) => [account, 100]))
  await bank.txn((txn) => {
    for (const account of accounts) txn.put(account, `${marker} 100`)
  })
  await bank.raw.batchPut(accounts.map((key) => ({ key, value: marker })))
  for (const keyOf of [rawKey, txnKey]) await cluster.split(keyOf('bank', secretKey('boundary')))

  // One transaction stays prewritten throughout, so that every attack on locks has a target.
  const standing = {
    keys: [txnKey('bank', 'standing')],
    startVersion: await cluster.timestamp(),
    context: cluster.contextOf(txnKey('bank', 'standing')),
  }
  const mutations = [Mutation.create({ key: standing.keys[0]!, value: bytes(marker) })]
  const prewritten = await cluster.call('bank', tikvMethods.kvPrewrite, {
    ...standing,
    mutations,
    primaryLock: standing.keys[0]!,
    lockTtl: 86_400_000,
  })
  assert.deepEqual([prewritten.regionError, prewritten.errors], [undefined, []])
  generator.timestamps.push(standing.startVersion, standing.startVersion)
  await using shop = await cluster.connect('write', 'shop')
  for (let index = 0; index < 8; index++) await shop.txn((txn) => txn.put(`\0\0${index}`, new Uint8Array(1 << 20)))

  const { placementDriver, pdHttp, records } = cluster.node.store
  const sharedState = async () => [
    await pdHttp.get('/gc/safepoint'),
    await placementDriver.advanceTxnSafePoint(0n),
    await records!.read('/stratakv/access/'),
    await records!.read('/stratakv/gc/'),
  ]
  const stateBefore = await sharedState()
  let [sentCount, deniedCount, transferCount, hasFailed] = [0, 0, 0, false]
  const isRunning = () => sentCount < requestCount && !hasFailed

  async function teller(index: number): Promise<void> {
    const own = accounts.slice(index * accountsPerTeller, (index + 1) * accountsPerTeller)
    for (let turn = 0; isRunning(); turn++) {
      const [from, to] = [own[turn % own.length]!, own[(turn + 1) % own.length]!]
      const txn = await bank.begin({ mode: index % 2 === 0 ? 'pessimistic' : 'optimistic' })
      generator.timestamps[2 + index] = txn.startTs
      txn.put(secretKey(`${index}`), marker)
      for (const [account, amount] of [
        [from, -1],
        [to, 1],
      ] as const) {
        assert.equal(text(await txn.get(account)), `${marker} ${expected.get(account)}`, 'a balance has changed')
        expected.set(account, expected.get(account)! + amount)
        txn.put(account, `${marker} ${expected.get(account)}`)
      }
      await txn.commit().catch((error) => assert.fail(`a transaction was aborted: ${error}`))
      transferCount++
      await sleep(systemClock(), 10)
    }
  }

  const stalled: { cancel(): void }[] = []
  /** A valid subscription to enough data to fill the stream. */
  function subscription(requestId: number): Uint8Array {
    const [start, end] = [txnKey('shop', ''), txnKey('blog', '')]
    const { id: regionId, epoch: regionEpoch } = cluster.regionOf(start)
    const fields = {
      regionId,
      regionEpoch,
      requestId,
      kvApi: 2,
      startKey: encodeBytes(start),
      endKey: encodeBytes(end),
    } as const
    return ChangeDataRequest.encode(ChangeDataRequest.create({ ...fields, checkpointTs: standing.startVersion }))
  }

  async function attacker(): Promise<void> {
    while (isRunning()) {
      sentCount++
      let method = generator.pick(generator.oneIn(4) ? otherMethods : storeMethods)
      const encode = (of: Method) => of.request.encode(generator.request(of))
      let message = encode(method)
      const [first, name] = [method, batchedNames.get(method.path)]
      if (name !== undefined && method.kind === 'unary' && generator.oneIn(3)) {
        const requests = [{ cmd: { case: name, value: method.request.decode(message) } }] as never
        message = BatchCommandsRequest.encode(BatchCommandsRequest.create({ requests, requestIds: [1] }))
        method = tikvMethods.batchCommands
      }
      if (generator.oneIn(5)) message = generator.mangle(message, () => encode(first))
      if (method.kind === 'bidi' && generator.oneIn(20)) {
        if (generator.oneIn(4)) stall(cluster, changeDataMethods.eventFeed, [1, 2, 3].map(subscription), stalled)
        else stall(cluster, method, [message], stalled)
        continue
      }
      const received = Buffer.concat(await send(cluster, method, message))
      if (received.includes('permission denied')) deniedCount++
      assert(!markerForms.some((form) => received.includes(form)), `${first.path} has revealed the marker`)
    }
  }

  const tasks = [
    ...Array.from({ length: tellerCount }, (_, index) => teller(index)),
    ...Array.from({ length: attackerCount }, attacker),
  ]
  await Promise.all(tasks).finally(() => {
    hasFailed = true
    return Promise.allSettled(tasks)
  })
  assert.deepEqual(await sharedState(), stateBefore, 'a safe point or a grant has changed')
  const { locks, regionError, error } = await cluster.call('bank', tikvMethods.kvScanLock, {
    ...standing,
    startKey: standing.keys[0]!,
    endKey: txnKey('bank', 't'),
    maxVersion: standing.startVersion,
  })
  assert.deepEqual([regionError, error], [undefined, undefined])
  assert.equal(locks.length, 1, 'the lock of a running transaction was resolved')
  await cluster.call('bank', tikvMethods.kvBatchRollback, standing)
  const found = []
  for await (const { key, value } of (await bank.snapshot()).scan({}))
    if (text(value) !== marker) found.push([text(key), text(value)])
  assert.deepEqual(
    found,
    [...expected].map(([account, balance]) => [account, `${marker} ${balance}`]).sort(),
    'the data has changed',
  )
  const rawPairs = []
  for await (const { key, value } of bank.raw.scan({})) rawPairs.push([text(key), text(value)])
  assert.deepEqual(rawPairs, accounts.map((key) => [key, marker]).sort(), 'the raw data has changed')
  return { transferCount, deniedCount }
}
