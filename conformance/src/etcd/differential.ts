import assert from 'node:assert/strict'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { startCountRecords } from '@stratakv/cluster-records'
import { type MethodDefinition, type Rpc, RpcStatusError, systemClock, systemRandom } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { grpcRpc } from '@stratakv/grpc/channel'
import { etcdKvMethods as kv, etcdLeaseMethods as lease } from '@stratakv/proto'
import { DeleteRangeRequest, type LeaseKeepAliveResponse, PutRequest, RangeRequest } from '@stratakv/proto/etcdserverpb'
import { seededRandom } from '@stratakv/testkit'
import { ChildProgram } from '../child-program.ts'
import type { Suite } from '../client-suites.ts'
import { freePorts } from '../free-ports.ts'
import { poll } from '../poll.ts'
import { maxStartMs, maxStopMs } from '../process-startup.ts'
import { PdGroup } from './pd-group.ts'
import { deletesAndPuts, RandomRequests } from './random-requests.ts'
import { WatchRecorder, withStreamRetries } from './watch-recorder.ts'

const name = 'etcd-differential'
const clock = systemClock()
const callOptions = { timeoutMs: 30_000, skipBackoff: true }
const requestsPerRound = 400
/** Long enough that no lease expires during the random requests. */
const ttlSeconds = 3600

/**
 * Sends the same random requests to etcd and to random members of a PD group, and compares all responses, errors and
 * watch events. Between rounds, the PD leader changes or all members are killed, and the watchers resume.
 */
export const etcdDifferentialSuite: Suite = {
  name,
  languages: ['etcd'],
  run: ({ programs, reporter, long, seed = systemRandom().uint32() }) =>
    PdGroup.run(reporter, name, async (group) => {
      const [address, peerAddress] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
      const etcdLog: string[] = []
      const etcd = new ChildProgram(
        programs.get('etcd').command,
        [
          ...['--data-dir', join(group.directory, 'etcd'), '--unsafe-no-fsync', '--log-level', 'error'],
          ...['--listen-client-urls', `http://${address}`, '--advertise-client-urls', `http://${address}`],
          ...['--listen-peer-urls', `http://${peerAddress}`],
        ],
        { onLine: (line) => etcdLog.push(line) },
      )
      const rpc = grpcRpc({ clock, random: systemRandom() })
      try {
        await poll(clock, maxStartMs, 'etcd did not start', () =>
          rpc.unary(address!, lease.leaseLeases, {}, callOptions),
        )
        const comparison = new Comparison(rpc, address!, group, new RandomRequests(seededRandom(seed)))
        await comparison.run(long ? 40 : 3)
        reporter.pass(`${name}/same-results`, `seed ${seed}: ${comparison.summary}`)
      } catch (error) {
        const reason = `--seed ${seed}: ${error instanceof Error ? error.message : error}`
        reporter.fail(`${name}/same-results`, [reason, ...etcdLog.slice(-40)].join('\netcd: '))
      } finally {
        await rpc.close()
        await etcd.stop('SIGKILL', maxStopMs)
      }
    }),
}

class Comparison {
  readonly #rpc: Rpc
  readonly #etcdAddress: string
  readonly #group: PdGroup
  readonly #requests: RandomRequests
  readonly #watches: Readonly<Record<'etcd' | 'pd', WatchRecorder>>
  readonly #errors = new Set<string>()
  /** The revisions of transactions that may have deleted a key and then put it. */
  readonly #rewriteRevisions = new Set<number>()
  #responseCount = 0
  #eventCount = 0

  constructor(rpc: Rpc, etcdAddress: string, group: PdGroup, requests: RandomRequests) {
    this.#rpc = rpc
    this.#etcdAddress = etcdAddress
    this.#group = group
    this.#requests = requests
    this.#watches = {
      etcd: new WatchRecorder(rpc, etcdAddress),
      pd: new WatchRecorder(rpc, requests.pick(group.addresses)),
    }
  }

  get summary(): string {
    return `${this.#responseCount} responses, ${this.#errors.size} kinds of error, ${this.#eventCount} watch events`
  }

  async run(roundCount: number): Promise<void> {
    const [requests, group] = [this.#requests, this.#group]
    await this.#mirrorStartCounts()
    await this.#syncWatches()
    for (let round = 1; round <= roundCount; round++) {
      for (let count = 0; count < requestsPerRound; count++) await this.#randomRequest()
      await this.#syncWatches()
      if (round % 2 === 0) {
        await group.kill(...group.addresses)
        await group.start(...group.addresses)
        await this.#mirrorStartCounts()
      } else {
        const leader = await group.leader()
        await group.transferLeader(requests.pick(group.addresses.filter((address) => address !== leader)))
      }
      this.#watches.pd.moveTo(requests.pick(group.addresses))
      // PD's watchers are disconnected now, and must get these events from the history.
      for (let count = 0; count < 10; count++) await this.#randomTxn()
      await this.#syncWatches()
    }
    await this.#expireLease()
  }

  /** Each member writes a record soon after it starts. This repeats those writes on etcd, so that the revisions agree. */
  async #mirrorStartCounts(): Promise<void> {
    const { addresses } = this.#group
    const range = { key: Buffer.from(startCountRecords.prefix), rangeEnd: Buffer.from(`${startCountRecords.prefix}~`) }
    const records = await poll(clock, maxStartMs, 'the members did not record their starts', async () => {
      const { kvs } = await this.#rpc.unary(addresses[0]!, kv.range, RangeRequest.create(range), callOptions)
      assert.equal(kvs.length, addresses.length)
      return kvs
    })

    for (const { key, value } of records.toSorted((left, right) => left.modRevision - right.modRevision))
      await this.#rpc.unary(this.#etcdAddress, kv.put, PutRequest.create({ key, value }), callOptions)
    await this.#call(kv.deleteRange, DeleteRangeRequest.create(range))
  }

  async #randomRequest(): Promise<void> {
    const requests = this.#requests
    const id = requests.leaseId()
    const choices: readonly [weight: number, send: () => Promise<unknown>][] = [
      [25, () => this.#call(kv.put, requests.put())],
      [25, () => this.#call(kv.range, requests.range())],
      [25, () => this.#randomTxn()],
      [4, () => this.#call(kv.deleteRange, requests.deleteRange())],
      [1, () => this.#compact(requests.someRevision())],
      [5, () => this.#call(lease.leaseGrant, { id, ttl: requests.oneIn(10) ? 1e10 : ttlSeconds + requests.below(9) })],
      [2, () => this.#call(lease.leaseRevoke, { id })],
      [2, () => this.#call(lease.leaseTimeToLive, { id, keys: !requests.oneIn(4) })],
      [1, () => this.#call(lease.leaseLeases, {})],
      [
        2,
        () =>
          this.#compare('LeaseKeepAlive', { id }, (address) => withStreamRetries(() => this.#keepAlive(address, id))),
      ],
      [4, () => this.#createWatcher()],
      [2, () => this.#cancelWatcher(requests.watchId())],
      [1, () => this.#invalidRequest()],
    ]
    await requests.pick(choices.flatMap(([weight, send]) => Array.from({ length: weight }, () => send)))()
  }

  async #randomTxn(): Promise<void> {
    const request = this.#requests.txn()
    await this.#call(kv.txn, request)
    if (deletesAndPuts(request)) this.#rewriteRevisions.add(this.#requests.revision)
  }

  #invalidRequest(): Promise<void> {
    const key = Uint8Array.of(1)
    return this.#requests.oneIn(2)
      ? this.#call(kv.range, RangeRequest.create({ key, sortOrder: 7 as never }))
      : this.#call(kv.put, PutRequest.create({ key, value: new Uint8Array(1_600_000) }))
  }

  async #compact(revision: number): Promise<void> {
    // etcd would lose the key that was put, and crash when it is read.
    if (this.#rewriteRevisions.has(revision)) return
    // Whether a lagging watcher is cancelled would depend on timing.
    await this.#syncWatches()
    await this.#call(kv.compact, { revision, physical: true })
    const requests = this.#requests
    if (revision <= requests.revision) requests.compactRevision = Math.max(requests.compactRevision, revision)
  }

  async #createWatcher(): Promise<void> {
    const request = this.#requests.watch()
    await this.#compare('create watcher', request, (_, watches) => watches.create(request))
    await this.#syncWatches()
  }

  async #cancelWatcher(id: number): Promise<void> {
    await this.#syncWatches()
    await this.#compare('cancel watcher', { id }, (_, watches) => watches.cancel(id))
  }

  async #syncWatches(): Promise<void> {
    const { revision } = this.#requests
    const events = await this.#compare('watch events', { revision }, (_, watches) => watches.sync(revision))
    this.#eventCount += Object.values(events as object).flat().length
  }

  async #expireLease(): Promise<void> {
    const id = 99n
    await this.#call(lease.leaseGrant, { id, ttl: 1 })
    const put = (key: number) => PutRequest.create({ key: Uint8Array.of(key), lease: id })
    const success = [2, 1].map((key) => ({ request: { case: 'requestPut' as const, value: put(key) } }))
    await this.#call(kv.txn, { compare: [], success, failure: [] })
    this.#requests.revision++
    await this.#syncWatches()
    await this.#call(lease.leaseTimeToLive, { id, keys: true })
  }

  #keepAlive(address: string, id: bigint): Promise<LeaseKeepAliveResponse[]> {
    return new Promise((resolve, reject) => {
      const responses: LeaseKeepAliveResponse[] = []
      const stream = this.#rpc.stream(address, lease.leaseKeepAlive, callOptions)
      stream.onMessage((response) => responses.push(response))
      stream.onEnd((error) => (error ? reject(error) : resolve(responses)))
      stream.write({ id })
      stream.halfClose()
    })
  }

  async #call<Req, Res>(method: MethodDefinition<Req, Res>, request: Req): Promise<void> {
    const send = async (address: string) =>
      withoutKnownDifferences(request, await this.#rpc.unary(address, method, request, callOptions))
    const { header } = (await this.#compare(method.path, request, send)) as { header?: { revision: number } }
    this.#requests.revision = header?.revision ?? this.#requests.revision
  }

  /** Returns etcd's result. @throws Error if PD's result differs */
  async #compare(
    what: string,
    request: unknown,
    send: (address: string, watches: WatchRecorder) => Promise<unknown>,
  ): Promise<unknown> {
    const outcome = (sent: Promise<unknown>) =>
      sent.then(comparable, (error) => {
        if (!(error instanceof RpcStatusError)) throw error
        this.#errors.add(error.message)
        return { status: error.status, message: error.message }
      })
    const [etcd, pd] = await Promise.all([
      outcome(send(this.#etcdAddress, this.#watches.etcd)),
      outcome(send(this.#requests.pick(this.#group.addresses), this.#watches.pd)),
    ])
    this.#responseCount++
    try {
      assert.deepEqual(pd, etcd)
    } catch (cause) {
      const sent = inspect(comparable(request), { depth: null, maxStringLength: 100 })
      const difference = `(actual is PD, expected is etcd) ${(cause as Error).message}`
      throw new Error(`response ${this.#responseCount}, ${what} ${sent}\n${difference}`, { cause })
    }
    return etcd
  }
}

/** A copy with bytes in hex, and without the header fields that identify a server. */
function comparable(value: unknown): unknown {
  if (value instanceof Uint8Array) return toHex(value)
  if (Array.isArray(value)) return value.map(comparable)
  if (typeof value !== 'object' || value === null) return value
  const fields = Object.entries(value).filter(([field]) => !['clusterId', 'memberId', 'raftTerm'].includes(field))
  return Object.fromEntries(fields.map(([field, each]) => [field, comparable(each)]))
}

/** The fields of requests and responses that `withoutKnownDifferences` looks at. */
interface Message {
  header?: unknown
  keysOnly?: boolean
  kvs?: { lease: bigint }[]
  succeeded?: boolean
  success?: { request: { value: Message } }[]
  failure?: { request: { value: Message } }[]
  responses?: { response: { value: Message } }[]
  leases?: { id: bigint }[]
  keys?: Uint8Array[]
  grantedTTL?: number
  ttl?: number
}

/** Removes what depends on timing or on map order, and two fields that etcd omits and PD returns. */
function withoutKnownDifferences(request: unknown, result: unknown): unknown {
  const [{ keysOnly, success, failure }, response] = [request as Message, result as Message]
  // Since 3.7, etcd serves most keys-only reads from its index, which has no leases.
  if (keysOnly) for (const entry of response.kvs!) entry.lease = 0n
  for (const [index, { response: inner }] of (response.responses ?? []).entries()) {
    withoutKnownDifferences((response.succeeded ? success : failure)![index]!.request.value, inner.value)
    // etcd leaves the header of a nested transaction empty.
    if (inner.value.responses !== undefined) inner.value.header = undefined
  }
  response.leases?.sort((left, right) => (left.id < right.id ? -1 : 1))
  response.keys?.sort(Buffer.compare)
  if (response.grantedTTL) response.ttl = Math.round(response.ttl! / response.grantedTTL)
  return response
}
