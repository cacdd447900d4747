import { changeDataMethods } from '@stratakv/proto'
import * as cdcpb from '@stratakv/proto/cdcpb'
import { ExtraOp, SplitRegionRequest } from '@stratakv/proto/kvrpcpb'
import { RequestHeader, UpdateGCSafePointRequest } from '@stratakv/proto/pdpb'
import { describe, expect, it } from 'vitest'
import { pdMethods, tikvMethods } from '../support/rpc-client.ts'
import { bytes, type ServedTestNode, serveTestNode } from '../support/test-node.ts'

/** A subscriber over gRPC. */
class Subscriber {
  readonly #call
  readonly #route
  #messages: cdcpb.ChangeDataEvent[] = []
  #notify = () => {}

  constructor({ store, route }: ServedTestNode) {
    this.#route = route
    this.#call = store.stream(changeDataMethods.eventFeed)
    this.#call.on('data', (message: cdcpb.ChangeDataEvent) => {
      this.#messages.push(message)
      this.#notify()
    })
  }

  subscribe(request: Partial<cdcpb.ChangeDataRequest> = {}): void {
    const { clusterId, context } = this.#route
    const { regionId, regionEpoch } = context
    const header = { clusterId, ticdcVersion: '6.1.0' }
    const message = cdcpb.ChangeDataRequest.create({ header, regionId, regionEpoch, requestId: 1, ...request })
    this.#call.write(cdcpb.ChangeDataRequest.encode(message))
  }

  /** Reads messages until `isLast` returns true, and returns them all. */
  async readUntil(isLast: (message: cdcpb.ChangeDataEvent) => boolean): Promise<cdcpb.ChangeDataEvent[]> {
    for (let count = 0; ; count++) {
      while (count === this.#messages.length) {
        await new Promise<void>((resolve) => {
          this.#notify = resolve
        })
      }
      if (isLast(this.#messages[count]!)) return this.#messages.splice(0, count + 1)
    }
  }
}

const rowsOf = (messages: readonly cdcpb.ChangeDataEvent[]) =>
  messages.flatMap(({ events }) =>
    events.flatMap(({ event }) => (event?.case === 'entries' ? event.value.entries : [])),
  )
const isInitialized = (message: cdcpb.ChangeDataEvent) =>
  rowsOf([message]).some(({ type }) => type === cdcpb.Event_LogType.INITIALIZED)
const errorOf = (message: cdcpb.ChangeDataEvent) =>
  message.events.map(({ event }) => (event?.case === 'error' ? event.value : undefined)).find(Boolean)

describe('cdcpb.ChangeData over gRPC', () => {
  it('sends the incremental scan, then live changes, up to the resolved timestamp', async () => {
    await using served = await serveTestNode()
    const { node } = served
    await node.txn(async (txn) => txn.put(bytes('a'), bytes('before')))
    const subscriber = new Subscriber(served)
    subscriber.subscribe({ extraOp: ExtraOp.ReadOldValue })
    const [first] = rowsOf(await subscriber.readUntil(isInitialized))
    expect(first).toMatchObject({
      type: cdcpb.Event_LogType.COMMITTED,
      opType: cdcpb.Event_Row_OpType.PUT,
      key: bytes('a'),
      value: bytes('before'),
    })

    await node.txn(async (txn) => {
      txn.put(bytes('a'), bytes('after'))
      txn.put(bytes('b'), bytes('x'.repeat(1000)))
    })
    const commits = new Map<string, bigint>()
    const changes: cdcpb.Event_Row[] = []
    await subscriber.readUntil((message) => {
      for (const row of rowsOf([message])) {
        changes.push(row)
        if (row.commitTs > 0n) commits.set(new TextDecoder().decode(row.key), row.commitTs)
      }
      return commits.size === 2 && (message.resolvedTs?.ts ?? 0n) >= commits.get('b')!
    })
    expect(changes.find(({ key, value }) => key[0] === bytes('a')[0] && value.length > 0)).toMatchObject({
      value: bytes('after'),
      oldValue: bytes('before'),
    })
    expect(changes.map(({ value }) => value)).toContainEqual(bytes('x'.repeat(1000)))
  })

  it('ends a subscription when the region splits, and returns the current regions', async () => {
    await using served = await serveTestNode()
    const subscriber = new Subscriber(served)
    subscriber.subscribe()
    await subscriber.readUntil(isInitialized)
    const { context } = served.route
    await served.store.call(tikvMethods.splitRegion, SplitRegionRequest.create({ context, splitKeys: [bytes('m')] }))
    const [last] = (await subscriber.readUntil((message) => errorOf(message) !== undefined)).slice(-1)
    expect(errorOf(last!)?.epochNotMatch?.currentRegions).toHaveLength(2)
  })

  it('rejects a checkpoint below the GC safe point with a specific error', async () => {
    await using served = await serveTestNode({ 'gc.enable': false })
    const { pd, route } = served
    const header = RequestHeader.create({ clusterId: route.clusterId })
    await pd.call(pdMethods.updateGCSafePoint, UpdateGCSafePointRequest.create({ header, safePoint: 100n }))
    const subscriber = new Subscriber(served)
    subscriber.subscribe({ checkpointTs: 99n })
    const [last] = (await subscriber.readUntil((message) => errorOf(message) !== undefined)).slice(-1)
    expect(errorOf(last!)?.changesCollected).toMatchObject({ checkpointTs: 99n, safePoint: 100n })
    subscriber.subscribe({ checkpointTs: 100n })
    await subscriber.readUntil(isInitialized)
  })
})
