import { emptyBytes, noTelemetry, type Timestamp } from '@stratakv/core'
import { exceededLimit } from '@stratakv/core/internal'
import type { KeyHistory } from '@stratakv/mvcc'
import { tikvMethods } from '@stratakv/proto'
import { Context } from '@stratakv/proto/kvrpcpb'
import type { ConfigInput } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { collectBatch, defaultGcWorkerOptions, GarbageCollector } from '@stratakv/storage'
import { simulatedNode } from '../../packages/server/test/support/simulated-node.ts'
import { createTxnCommands } from '../../packages/tikv-service/src/txn-commands.ts'

type Commands = ReturnType<typeof createTxnCommands>
export type CommandName = keyof Commands
export type Fields<Name extends CommandName> = Partial<Parameters<Commands[Name]>[0]>
export type Request = { [Name in CommandName]: readonly [Name, Fields<Name>] }[CommandName]
export type WireNode = Awaited<ReturnType<typeof wireNode>>

/** A node on a simulated clock that takes transactional requests as a client would send them. */
export async function wireNode(config: ConfigInput = {}) {
  const world = await simulatedNode({ 'gc.enable': false, ...config })
  const { node, pd, settle } = world
  const store = internalsOf(node.store)
  const { storage } = store
  const commands = createTxnCommands(storage, (error) => {
    if (exceededLimit(error) === undefined) throw error
  })
  const { signal } = new AbortController()
  const { id, epoch, peers } = store.regions[0]!
  const peer = { id: peers[0]!.id, storeId: store.storeId, role: 0 as const, isWitness: false }
  const context = Context.create({ regionId: id, regionEpoch: { ...epoch }, peer })
  const start = async ([name, fields]: Request) =>
    commands[name]({ ...tikvMethods[name].request.decode(emptyBytes), context, ...fields } as never, { signal })
  return {
    ...world,
    now: () => settle(pd.timestamps(1)),
    send: <Name extends CommandName>(name: Name, fields: Fields<Name>) =>
      settle(start([name, fields] as Request)) as Promise<Awaited<ReturnType<Commands[Name]>>>,
    start,
    wireContext: context,
    history: (key: Uint8Array) => settle(Promise.resolve(storage.mvccGetByKey({ context: world.context, key }))),
    async collectGarbage(safePoint: Timestamp) {
      await settle(pd.updateGcSafePoint(safePoint))
      await settle(store.gcSafePoint())
      const deps = { ...store, telemetry: noTelemetry(), leaderRegions: () => store.leaderRegions }
      const collector = new GarbageCollector(deps, defaultGcWorkerOptions, signal)
      for (let next: Uint8Array | undefined = emptyBytes; next !== undefined;)
        ({ next } = await settle(collectBatch(collector, store, safePoint, { start: next, end: emptyBytes })))
    },
  }
}

export function storedTimestamps({ lock, writes, values }: KeyHistory): Timestamp[] {
  return [
    ...(lock === undefined ? [] : [lock.startTs, lock.forUpdateTs, lock.minCommitTs, ...lock.rollbackTs]),
    ...writes.flatMap(({ commitTs, write }) => [commitTs, write.startTs, write.gcFence ?? 0n]),
    ...values.map(({ startTs }) => startTs),
  ]
}
