// @module-tag slow
import { spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { composeTimestamp } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import * as pdpb from '@stratakv/proto/pdpb'
import { describe, expect, it } from 'vitest'
import { pdMethods, RpcClient, tikvMethods } from '../../server/test/support/rpc-client.ts'
import { bytes, findRoute, rawGet, rawPut } from '../../server/test/support/test-node.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'
import { readWireTrace, type SentData, wireTraceOptions } from './support/wire-trace.ts'

// Killing a process cannot reveal a missing sync, because the OS keeps the written bytes. These tests check the order
// of system calls instead: when a response is sent, the logs must have no unsynced bytes.

const strace = spawnSync('strace', ['-f', '-o', '/dev/null', 'true'])
const skipReason =
  strace.error !== undefined
    ? 'strace is not installed'
    : strace.status !== 0
      ? 'strace is not permitted here'
      : undefined
const skipped = skipReason === undefined ? '' : ` (skipped: ${skipReason})`

/** Runs a node under strace while `talk` sends it requests. Resolves to the data that the node sent on each port, in order. */
async function traced(
  talk: (node: { store: RpcClient; pd: RpcClient; context: kvrpcpb.Context; clusterId: bigint }) => Promise<void>,
): Promise<{ store: SentData[]; pd: SentData[] }> {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-trace-'))
  try {
    const command = await bundleCli()
    const output = join(directory, 'trace')
    await using node = await NodeProcess.start({
      command,
      flags: [...anyPorts, '--data-dir', join(directory, 'data')],
      tracer: ['strace', ...wireTraceOptions, '-o', output],
    })
    {
      using store = new RpcClient(node.store)
      using pd = new RpcClient(node.pd)
      await talk({ store, pd, ...(await findRoute(pd)) })
    }
    const { code } = await node.stop('SIGTERM')
    expect(code).toBe(0)
    const sent = readWireTrace((await readFile(output, 'utf8')).split('\n'))
    const of = (address: string) => sent.filter(({ port }) => port === Number(address.split(':')[1]))
    return { store: of(node.store), pd: of(node.pd) }
  } finally {
    await rm(directory, { recursive: true })
  }
}

/**
 * The log that must be synced before a write is acknowledged. The KV engine applies the write later and need not sync
 * first.
 */
const raftLog = /^raft-engine\/\d+\.raftlog$/

describe("durability, verified from the server's system calls", () => {
  it.skipIf(skipReason)(`syncs the log before the acknowledgement is sent${skipped}`, async () => {
    const labels: string[] = []
    const { store: responses } = await traced(async ({ store, context, clusterId }) => {
      const route = { context, clusterId, storeId: context.peer!.storeId }
      const trace = async (label: string, call: Promise<unknown>) => {
        labels.push(label)
        await call
      }
      const key = bytes('key')
      const value = bytes('value')
      for (let index = 0; index < 3; index++) await trace('write: RawPut', rawPut(store, route, 'key', 'value'))
      await trace('read: RawGet', rawGet(store, route, 'key'))
      await trace(
        'write: RawPut in BatchCommands',
        store.batch([{ cmd: { case: 'rawPut', value: kvrpcpb.RawPutRequest.create({ context, key, value }) } }]),
      )
      await trace(
        'write: RawDeleteRange',
        store.call(
          tikvMethods.rawDeleteRange,
          kvrpcpb.RawDeleteRangeRequest.create({ context, startKey: key, endKey: bytes('z') }),
        ),
      )
      await trace(
        'write: KvPrewrite',
        store.call(
          tikvMethods.kvPrewrite,
          kvrpcpb.PrewriteRequest.create({
            context,
            mutations: [kvrpcpb.Mutation.create({ op: kvrpcpb.Op.Put, key, value })],
            primaryLock: key,
            startVersion: 10n,
            lockTtl: 3000,
          }),
        ),
      )
      await trace(
        'read: KvGet',
        store.call(tikvMethods.kvGet, kvrpcpb.GetRequest.create({ context, key, version: 20n })),
      )
      // It must be above the store's last timestamp from PD, so it is the last of this millisecond.
      const commitVersion = composeTimestamp(Date.now(), 2 ** 18 - 1)
      await trace(
        'write: KvCommit',
        store.call(
          tikvMethods.kvCommit,
          kvrpcpb.CommitRequest.create({ context, keys: [key], startVersion: 10n, commitVersion }),
        ),
      )
      await trace(
        'write: KvBatchRollback',
        store.call(
          tikvMethods.kvBatchRollback,
          kvrpcpb.BatchRollbackRequest.create({ context, keys: [key], startVersion: 30n }),
        ),
      )
    })
    // PD's logs may be written concurrently; a store's response makes no guarantee about them.
    const seen = responses.map(({ writtenLogs, unsyncedLogs }, index) => {
      const [kind] = labels[index]!.split(':')
      const wrote = index === 0 || writtenLogs.some((log) => raftLog.test(log))
      return {
        label: labels[index],
        matchesLabel: wrote === (kind === 'write'),
        unsynced: unsyncedLogs.filter((log) => raftLog.test(log)),
      }
    })
    expect(seen).toEqual(labels.map((label) => ({ label, matchesLabel: true, unsynced: [] })))
  })

  it.skipIf(skipReason)(
    `returns only IDs, safe points and timestamps that PD has synced${skipped}`,
    { tags: 'long' },
    async () => {
      const idCount = 1100
      const tsoWindowMs = 3000
      const { pd: responses } = await traced(async ({ pd, clusterId }) => {
        const header = pdpb.RequestHeader.create({ clusterId })
        // Cross several allocation windows: IDs are reserved in thousands, and timestamps three seconds at a time.
        // Exhausting a millisecond advances the physical time.
        for (let index = 0; index < idCount; index++) {
          await pd.call(pdMethods.allocID, pdpb.AllocIDRequest.create({ header }))
        }
        await pd.call(pdMethods.updateGCSafePoint, pdpb.UpdateGCSafePointRequest.create({ header, safePoint: 77n }))
        const request = pdpb.TsoRequest.encode(pdpb.TsoRequest.create({ header, count: 200_000 }))
        const round = Array<Uint8Array>(20).fill(request)
        let first: number | undefined
        for (let last = 0; last - (first ?? last) < tsoWindowMs || last === 0;) {
          const { responses: timestamps } = await pd.exchange(pdMethods.tso, round)
          last = Number(timestamps.at(-1)!.timestamp!.physical)
          first ??= last
        }
      })
      const ids: bigint[] = []
      let safePointCount = 0
      let windowCount = 0
      let lastWindow = 0
      for (const { payload, syncedBytes } of responses.slice(3)) {
        const synced = Buffer.from(syncedBytes.get('pd/metadata.log') ?? []).toString('latin1')
        const windowOf = (key: string) =>
          Math.max(0, ...[...synced.matchAll(new RegExp(`${key}\\D{1,8}(\\d+)`, 'g'))].map(([, end]) => Number(end)))
        const message = payload.subarray(5)
        if (ids.length < idCount) {
          const { id } = pdpb.AllocIDResponse.decode(message)
          ids.push(BigInt(id))
          expect(Number(id)).toBeLessThanOrEqual(windowOf('alloc_id'))
        } else if (safePointCount === 0) {
          safePointCount++
          expect(windowOf('gc/safe_point')).toBe(77)
        } else {
          const { physical } = pdpb.TsoResponse.decode(message).timestamp!
          const end = windowOf('timestamp')
          expect(Number(physical)).toBeLessThan(end)
          if (end > lastWindow) windowCount++
          lastWindow = end
        }
      }
      expect(new Set(ids).size).toBe(idCount)
      expect(safePointCount).toBe(1)
      expect(windowCount).toBeGreaterThan(1)
    },
  )
})
