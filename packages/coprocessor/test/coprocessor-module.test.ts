// @module-tag slow

import { concatBytes, type Logger, MiB, silentLogger } from '@stratakv/core'
import { peerToMessage, tikvMethods } from '@stratakv/proto'
import type { Request, Response } from '@stratakv/proto/coprocessor'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { AnalyzeColumnsReq, AnalyzeReq, ChecksumResponse, ColumnInfo } from '@stratakv/proto/tipb'
import { type ConfigInput, defaultModules, defineModule, type ModuleContext, type Store } from '@stratakv/server'
import { encodeBytes } from '@stratakv/wasm'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { serveTestNode } from '../../server/test/support/test-node.ts'
import { SnapshotRangeScan } from '../../storage/src/range-scan.ts'
import { signatures } from '../src/functions/signatures.ts'
import { coprocessor } from '../src/index.ts'
import { resultValues } from './support/datums.ts'
import type { Pair } from './support/recording.ts'
import { call, column, int, limit, row, rowKey, select, text, varchar, where } from './support/requests.ts'

async function start(config: Record<string, unknown> = {}, logger: Logger = silentLogger()) {
  let store!: Store
  let context!: ModuleContext
  const probe = defineModule({
    name: 'probe',
    setup(node) {
      context = node
      node.onStart((started) => {
        store = started
      })
    },
  })
  const served = await serveTestNode(config as ConfigInput, {
    logger,
    modules: [...defaultModules(), coprocessor(), probe],
  })
  const now = async () => (await served.node.snapshot()).timestamp
  const write = (pairs: readonly Pair[]) =>
    served.node
      .txn(async (txn) => {
        for (const { key, value } of pairs) txn.put(key, value)
      })
      .then(() => Promise.all(pairs.map(async ({ key }) => (await served.node.snapshot()).get(key))))
  /** Sends the request as TiDB does, in BatchCommands. */
  const send = async (request: Request, fields: Partial<kvrpcpb.Context> = {}) => {
    const value = {
      ...request,
      startTs: request.startTs || (await now()),
      context: { ...served.route.context, ...fields },
    }
    const [response] = await served.store.batch([{ cmd: { case: 'coprocessor', value } }])
    return response!.cmd!.value as Response
  }
  const values = async (request: Request, fields?: Partial<kvrpcpb.Context>) => {
    const { data, otherError, regionError, locked } = await send(request, fields)
    expect({ otherError, regionError, locked }).toEqual({ otherError: '' })
    return resultValues(data)
  }
  const lock = async ({ key, value }: Pair) => {
    const startVersion = await now()
    const mutations = [kvrpcpb.Mutation.create({ key, value })]
    const request = { context: served.route.context, mutations, primaryLock: key, startVersion, lockTtl: 60_000 }
    await served.store.call(tikvMethods.kvPrewrite, kvrpcpb.PrewriteRequest.create(request))
    return startVersion
  }
  return { ...served, local: store, clock: context.clock, telemetry: context.telemetry, now, write, send, values, lock }
}

const rows = (count: number, padding = '') =>
  Array.from({ length: count }, (_, at) => row(100, at + 1, at + 1, padding))
const handles = (from: number, to: number) => ({ start: rowKey(100, from), end: rowKey(100, to) })

describe("TiDB's coprocessor cache", () => {
  type Node = Awaited<ReturnType<typeof start>>
  const cached = (cacheIfMatchVersion = 0) => ({ ...select(), isCacheEnabled: true, cacheIfMatchVersion })
  const range = { startKey: rowKey(100, 2), endKey: rowKey(100, 3) }

  it.each<[string, (node: Node) => Promise<unknown>, Partial<Response>]>([
    ['a write', (node) => node.write([row(100, 2, 20, '')]), { canBeCached: true }],
    ['a lock', (node) => node.lock(row(100, 2, 20, '')), { locked: expect.anything() }],
    [
      'a range deletion',
      ({ store, route }) =>
        store.call(tikvMethods.kvDeleteRange, kvrpcpb.DeleteRangeRequest.create({ ...range, context: route.context })),
      { canBeCached: true },
    ],
    [
      'UnsafeDestroyRange',
      ({ store }) => store.call(tikvMethods.unsafeDestroyRange, kvrpcpb.UnsafeDestroyRangeRequest.create(range)),
      { canBeCached: true },
    ],
    [
      'a split',
      ({ store, route: { context } }) =>
        store.call(
          tikvMethods.splitRegion,
          kvrpcpb.SplitRegionRequest.create({ context, splitKeys: [range.startKey] }),
        ),
      { regionError: expect.anything() },
    ],
  ])('is hit until %s', async (_, change, after) => {
    await using node = await start()
    await node.write(rows(3))
    const { canBeCached, cacheLastVersion } = await node.send(cached())
    expect(canBeCached).toBe(true)
    expect(await node.send(cached(cacheLastVersion))).toMatchObject({ isCacheHit: true, data: { length: 0 } })
    await change(node)
    expect(await node.send(cached(cacheLastVersion))).toMatchObject({ isCacheHit: false, ...after })
  })

  it('is not hit on another store with the same applied index', async () => {
    await using first = await start()
    await using second = await start()
    const { cacheLastVersion } = await first.send(cached())
    expect(await second.send(cached(cacheLastVersion))).toMatchObject({ isCacheHit: false, canBeCached: true })
  })

  it('is not hit after a leader change, nor on the old leader once it leads again', async () => {
    const config = { 'raftstore.raft-base-tick-interval': 50, 'raftstore.pd-heartbeat-tick-interval': 1000 }
    await using first = await start(config)
    await using second = await start({ ...config, 'pd.endpoints': [first.endpoints.pd] })
    await first.write(rows(3))
    const { regionId } = first.route.context
    const sendAsLeader = (node: Node, request: Request) =>
      vi.waitFor(
        async () => {
          const { storeId } = node.local
          const order = { name: 'transfer-leader', region_id: regionId, to_store_id: storeId }
          await fetch(`http://${first.endpoints.pd}/pd/api/v1/operators`, {
            method: 'POST',
            body: JSON.stringify(order),
          })
          const { epoch, peers } = node.local.leaderRegions[0]!
          const peer = peerToMessage(peers.find((each) => each.storeId === storeId)!)
          const response = await node.send(request, { regionEpoch: epoch, peer })
          expect([peers.length, response.regionError]).toEqual([2, undefined])
          return response
        },
        { timeout: 60_000, interval: 100 },
      )
    const { cacheLastVersion } = await sendAsLeader(first, cached())
    for (const node of [second, first])
      expect(await sendAsLeader(node, cached(cacheLastVersion))).toMatchObject({ isCacheHit: false, canBeCached: true })
  })

  it('gets no result that would differ at a later timestamp', async () => {
    await using node = await start()
    await node.write(rows(3))
    const canBeCached = async (fields: Partial<Request>, context?: Partial<kvrpcpb.Context>) => {
      const response = await node.send({ ...cached(), ...fields }, context)
      expect(resultValues(response.data)).not.toEqual([])
      return response.canBeCached
    }
    const startTs = await node.now()
    await node.write([row(100, 4, 4, '')])
    expect(await canBeCached({})).toBe(true)
    expect(await canBeCached({ pagingSize: 2 })).toBe(true)
    for (const fields of [{ startTs }, { isCacheEnabled: false }, { ranges: [handles(1, 2)] }])
      expect(await canBeCached(fields)).toBe(false)
    const beforeLock = await node.now()
    await node.lock(row(100, 5, 5, ''))
    expect(await canBeCached({ startTs: beforeLock })).toBe(false)
    expect(await canBeCached({}, { isolationLevel: kvrpcpb.IsolationLevel.RC })).toBe(false)
  })
})

describe('a coprocessor request', () => {
  it('cannot make ANALYZE copy a column without limit', async () => {
    await using node = await start()
    await node.write(rows(1))
    const analyze = (columnOffsets: number[]) => {
      const columnsInfo = [ColumnInfo.create({ columnId: 1, tp: 8 })]
      const colReq = AnalyzeColumnsReq.create({ columnsInfo, columnGroups: [{ columnOffsets }], sketchSize: 10 })
      return node.send({ ...select(), tp: 104, data: AnalyzeReq.encode(AnalyzeReq.create({ tp: 5, colReq })) })
    }
    expect((await analyze(Array(16).fill(0))).otherError).toBe('')
    expect((await analyze(Array(17).fill(0))).otherError).toContain('too many columns')
  })

  it('reads ranges and single rows at its timestamp, in both directions, also as a unary call', async () => {
    await using node = await start()
    await node.write(rows(9))
    const startTs = await node.now()
    await node.write([row(100, 2, 20, '')])
    const ranges = [handles(1, 3), handles(4, 5), handles(6, 7), handles(8, 20), handles(30, 31)]
    expect(await node.values({ ...select(), ranges, startTs })).toEqual(['1', '2', '4', '6', '8', '9'])
    expect(await node.values({ ...select({ desc: true }), ranges })).toEqual(['9', '8', '6', '4', '20', '1'])
    const request = { ...select({ executors: [limit(2)] }), startTs, context: node.route.context }
    expect(resultValues((await node.store.call(tikvMethods.coprocessor, request)).data)).toEqual(['1', '2'])
    expect(await node.telemetry.exposition()).toMatch(/tikv_coprocessor_scan_keys_sum\{req="select"\} 14/)
  })

  it('returns the lock that it reaches, and honors resolved and committed locks', async () => {
    await using node = await start()
    await node.write(rows(3))
    const lockTs = await node.lock(row(100, 3, 30, ''))
    for (const ranges of [[handles(1, 9)], [handles(3, 4)]])
      expect((await node.send({ ...select(), ranges })).locked).toMatchObject({
        lockVersion: lockTs,
        key: rowKey(100, 3),
      })
    const firstMatch = select({ executors: [where(call(140, [column(0), int(2)])), limit(1)] })
    expect(await node.values(firstMatch)).toEqual(['2'])
    expect(await node.values(select(), { resolvedLocks: [lockTs] })).toEqual(['1', '2', '3'])
    expect(await node.values(select(), { committedLocks: [lockTs] })).toEqual(['1', '2', '30'])
    expect(await node.values(select(), { isolationLevel: kvrpcpb.IsolationLevel.RC })).toEqual(['1', '2', '3'])
  })

  it('reports a newer version in the words on which TiDB retries', async () => {
    await using node = await start()
    const startTs = await node.now()
    await node.write(rows(1))
    const { otherError } = await node.send(
      { ...select(), startTs },
      { isolationLevel: kvrpcpb.IsolationLevel.RCCheckTS },
    )
    expect(otherError).toContain('write conflict')
  })

  it('gets a region error after a split, and for a stale read that the replica cannot serve yet', async () => {
    await using node = await start()
    const future = { ...select(), startTs: (await node.now()) + (1000n << 18n) }
    expect((await node.send(future, { staleRead: true })).regionError?.dataIsNotReady).toBeDefined()
    await node.local.split(node.local.regions[0]!, [encodeBytes(rowKey(100, 5))])
    expect((await node.send(select())).regionError?.epochNotMatch).toBeDefined()
  })

  it.each([false, true])('returns every row once in pages (descending: %s)', async (desc) => {
    await using node = await start()
    await node.write(rows(7))
    let [remaining] = select().ranges
    const pages: string[] = []
    while (Buffer.compare(remaining!.start, remaining!.end) < 0) {
      const { data, range } = await node.send({ ...select({ desc }), ranges: [remaining!], pagingSize: 3 })
      pages.push(resultValues(data).join(''))
      remaining = desc ? { ...remaining!, end: range!.start } : { ...remaining!, start: range!.end }
    }
    expect(pages).toEqual(desc ? ['765', '432', '1'] : ['123', '456', '7'])
  })

  it('has a checksum even for an empty region, because TiDB stops at an empty payload', async () => {
    await using node = await start()
    const request = { ...select(), tp: 105, data: new Uint8Array(0) }
    expect((await node.send(request)).data).not.toHaveLength(0)
    const [pair] = rows(1)
    await node.write([pair!])
    const bytes = concatBytes(pair!.key, pair!.value)
    const expected = { checksum: node.local.checksum.crc64(bytes), totalKvs: 1, totalBytes: bytes.length }
    expect(ChecksumResponse.decode((await node.send(request)).data)).toEqual(expected)
  })

  it('gets an error if it is malformed or needs a newer feature, and the node logs nothing', async () => {
    const errors: string[] = []
    await using node = await start({}, { ...silentLogger(), error: (message) => errors.push(message) })
    await node.write([{ key: rowKey(100, 1), value: Uint8Array.of(0x80, 0, 9, 9) }])
    expect((await node.send(select())).otherError).toMatch(/a row is truncated/)
    expect((await node.send({ ...select(), data: Uint8Array.of(0x12, 0x7f) })).otherError).toMatch(/truncated/)
    expect((await node.send({ ...select(), maxKeysRead: 5 })).otherError).toMatch(/max_keys_read/)
    expect(errors).toEqual([])
  })
})

describe('a request with large values', { tags: 'long' }, () => {
  const like = (pattern: string) =>
    select({ executors: [where(call(4310, [column(1, varchar()), text(pattern), int(92)], -45))] })
  const largestRow = row(100, 4, 4, 'needle'.padStart(MiB(6) - 30, 'a'))

  it("starts over in a worker at TiDB's largest row, and still meets locks", async () => {
    await using node = await start()
    await node.write([...rows(3, 'needle'), largestRow])
    const lockTs = await node.lock(row(100, 5, 5, ''))
    expect((await node.send(like('%NEEDLE%'))).locked).toMatchObject({ lockVersion: lockTs })
    expect(await node.values(like('%NEEDLE%'), { resolvedLocks: [lockTs] })).toEqual(['1', '2', '3', '4'])
    expect(await node.telemetry.exposition()).toContain('stratakv_coprocessor_worker_requests_total 2')
  })

  it('is refused, logged and counted if it needs too much memory', async () => {
    const warnings: string[] = []
    await using node = await start({}, { ...silentLogger(), warn: (message) => warnings.push(message) })
    await node.write(rows(1))
    const concat = call(signatures.Concat, Array(200).fill(call(signatures.Space, [int(MiB(16))])))
    expect((await node.send(select({ executors: [where(concat)] }))).otherError).toMatch(/MiB of memory/)
    expect(warnings).toContain('coprocessor request failed')
    expect(await node.telemetry.exposition()).toContain('tikv_coprocessor_request_error{reason="limit_exceeded"} 1')
  })

  it('lets other long reads run while it waits for its worker', async () => {
    await using node = await start()
    await node.write([largestRow])
    const next = vi.spyOn(SnapshotRangeScan.prototype, 'next')
    onTestFinished(() => next.mockRestore())
    const slow = node.send(like(`%${'a'.repeat(100_000)}b%`)).catch(String)
    await expect.poll(() => next.mock.settledResults[0]?.type).toBe('fulfilled')

    const options = { context: node.route.context, version: await node.now(), ranges: [] }
    await node.local.scanRanges(options, async (scan) => {
      let paused = scan.pause()
      while (paused === undefined) paused = scan.pause()
      await paused
    })
    expect(await node.telemetry.exposition()).not.toContain('limit_exceeded')
    await node.node.close()
    await slow
  })
})

describe('a long request', () => {
  /** Each row takes about a million steps. */
  const slowFilter = where(call(4310, [column(1, varchar()), text(`%${'a'.repeat(500)}b%`), int(92)], -46))
  const slowRows = rows(40, 'a'.repeat(2500))

  it('ends at its deadline, and is logged', async () => {
    const warnings: string[] = []
    const logger = { ...silentLogger(), warn: (message: string) => warnings.push(message) }
    await using node = await start({ 'server.end-point-slow-log-threshold': 1 }, logger)
    await node.write(slowRows)
    const { regionError } = await node.send(select({ executors: [slowFilter] }), { maxExecutionDurationMs: 5 })
    expect(regionError?.serverIsBusy?.reason).toBe('deadline is exceeded')
    expect(warnings).toContain('slow coprocessor request')
  })

  it('yields between its time slices without a timer', async () => {
    await using node = await start()
    await node.write(rows(3))
    const after = vi.spyOn(node.clock, 'after')
    const options = { context: node.route.context, version: await node.now(), ranges: [handles(1, 9)] }
    await node.local.scanRanges(options, async (scan) => {
      for (let pauseCount = 0; pauseCount < 3;) {
        const paused = scan.pause()
        if (paused !== undefined) pauseCount++
        await paused
      }
    })
    expect(after).not.toHaveBeenCalledWith(0, expect.anything())
  })

  it('lets a later request finish first', async () => {
    await using node = await start()
    await node.write(slowRows)
    const base = { startTs: await node.now(), context: node.route.context }
    const order: string[] = []
    const send = (name: string, request: Request) =>
      node.store.call(tikvMethods.coprocessor, { ...request, ...base }).then(() => order.push(name))
    await Promise.all([
      send('long', select({ executors: [slowFilter] })),
      send('short', select({ executors: [limit(1)] })),
    ])
    expect(order).toEqual(['short', 'long'])
  })

  it('ends when it is cancelled', async () => {
    await using node = await start()
    const controller = new AbortController()
    const options = { context: node.route.context, version: await node.now(), ranges: [], signal: controller.signal }
    const scanning = node.local.scanRanges(options, async (scan) => {
      controller.abort()
      for (;;) await scan.pause()
    })
    await expect(scanning).rejects.toMatchObject({ code: 'STORAGE_COMMAND_CANCELLED' })
  })

  it('is rejected while another one has used up the memory for results, but a small one is not', async () => {
    await using node = await start({ 'memory-usage-limit': MiB(1024) })
    await node.write(rows(3, 'x'.repeat(MiB(0.5))))
    const large = select({ outputOffsets: [1] })
    await node.local.scanRanges(
      { context: node.route.context, version: await node.now(), ranges: [] },
      async (scan) => {
        scan.charge(MiB(400))
        expect((await node.send(large)).regionError?.serverIsBusy?.reason).toMatch(/memory quota/)
        expect(await node.values(select())).toHaveLength(3)
      },
    )
    expect(await node.values(large)).toHaveLength(3)
  })
})
