import { connect } from '@stratakv/client/grpc'
import { systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { etcdKvMethods, etcdWatchMethods } from '@stratakv/proto'
import { PutRequest, TxnRequest, WatchCreateRequest } from '@stratakv/proto/etcdserverpb'

export interface Pair {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** A position in a change feed: a timestamp in StrataKV, a revision in etcd. */
export type Position = bigint

export interface Subscription {
  /** Resolves when the subscription is live and has no older changes left to scan. */
  readonly live: Promise<void>
  stop(): Promise<void>
}

/** A client of a server with a change feed. StrataKV and etcd are both called with the same Node.js gRPC client. */
export interface WatchedStore {
  /** Returns the current position. All subsequent writes are ordered after it. */
  position(): Promise<Position>
  /** Writes the pairs in one batch or transaction, and resolves when the write is synced. */
  write(pairs: readonly Pair[]): Promise<void>
  /** Calls `onKeys` with the keys that were written after `from`, in the order of the writes. */
  subscribe(from: Position, onKeys: (keys: readonly Uint8Array[]) => void): Subscription
  close(): Promise<void>
}

export type Target = 'stratakv' | 'etcd'

/** How keys are written to StrataKV: as raw writes, or in transactions. */
export type WriteKind = 'raw' | 'txn'

export function openWatchedStore(target: Target, address: string, kind: WriteKind = 'raw'): Promise<WatchedStore> {
  return target === 'stratakv' ? openStrata(address, kind) : openEtcd(address)
}

async function openStrata(address: string, kind: WriteKind): Promise<WatchedStore> {
  const client = await connect({ pd: [address], keyspace: 'DEFAULT' })
  return {
    async position() {
      for await (const { checkpoint } of client.changes({ kind }).batches()) return checkpoint
      throw new Error('the change stream ended unexpectedly')
    },
    async write(pairs) {
      if (kind === 'raw') await client.raw.batchPut(pairs)
      else {
        await client.txn((txn) => {
          for (const { key, value } of pairs) txn.put(key, value)
        })
      }
    },
    subscribe(from, onKeys) {
      const batches = client.changes({ from, kind }).batches()[Symbol.asyncIterator]()
      let resolveLive = () => {}
      const live = new Promise<void>((resolve) => {
        resolveLive = resolve
      })
      const done = (async () => {
        for (;;) {
          const step = await batches.next()
          if (step.done) return
          resolveLive()
          onKeys(step.value.changes.map(({ key }) => key))
        }
      })()
      return {
        live,
        async stop() {
          await batches.return?.()
          await done
        },
      }
    },
    close: () => client.close(),
  }
}

async function openEtcd(address: string): Promise<WatchedStore> {
  const rpc = grpcRpc({ clock: systemClock(), random: systemRandom() })
  const fullRange = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) }
  return {
    async position() {
      const response = await rpc.unary(address, etcdKvMethods.txn, TxnRequest.create())
      return BigInt(response.header?.revision ?? 0)
    },
    async write(pairs) {
      const success = pairs.map((pair) => {
        return { request: { case: 'requestPut', value: PutRequest.create(pair) } } as const
      })
      await rpc.unary(address, etcdKvMethods.txn, TxnRequest.create({ success }))
    },
    subscribe(from, onKeys) {
      const call = rpc.stream(address, etcdWatchMethods.watch)
      const ended = new Promise<void>((resolve) => {
        call.onEnd(() => resolve())
      })
      let resolveLive = () => {}
      const live = new Promise<void>((resolve) => {
        resolveLive = resolve
      })
      call.onMessage(({ events, created }) => {
        if (created) resolveLive()
        if (events.length > 0) onKeys(events.map(({ kv }) => kv!.key))
      })
      const startRevision = Number(from) + 1
      const value = WatchCreateRequest.create({ ...fullRange, startRevision })
      call.write({ requestUnion: { case: 'createRequest', value } })
      return {
        live,
        stop() {
          call.cancel()
          return ended
        },
      }
    },
    close: () => rpc.close(),
  }
}
