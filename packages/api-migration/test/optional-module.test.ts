import { type MigrationPhase, migrationStateName } from '@stratakv/api-v2'
import { InProcessServers, inProcessRpc, noTelemetry } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { etcdRecords, openPlacementDriver } from '@stratakv/pd-server'
import { CompositionError, defaultModules, StorageNode } from '@stratakv/server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { simulatedParts } from '../../server/test/support/simulated-node.ts'
import { apiMigration, MigrationController, MigrationRejectedError } from '../src/index.ts'
import { enterPhase } from '../src/migration-steps.ts'

const bytes = (text: string) => new TextEncoder().encode(text)

/** Ignores `close`, so that a restarted store finds its data again. */
function surviving<T extends object>(part: T): T {
  return new Proxy(part, {
    get(_, name) {
      const member = name === 'close' ? async () => {} : Reflect.get(part, name)
      return typeof member === 'function' ? member.bind(part) : member
    },
  })
}

/** A PD on a simulated clock, whose stores can be restarted with or without the module. */
async function openCluster() {
  const clock = simulatedClock({ unixMs: 1_700_000_000_000 })
  const random = seededRandom(1)
  const settle = <T>(promise: Promise<T>) => clock.settle(promise, 120_000)
  const pd = await openPlacementDriver(
    { fs: createMemoryDisk({ random }), clock, random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const records = etcdRecords(pd.etcd)
  const servers = new InProcessServers()
  const nodes: StorageNode[] = []
  const boundaryChanges: boolean[] = []
  const migration = new MigrationController({
    ...{ clock, records, placementDriver: pd, onProgress() {} },
    enforceBoundaries: async (isEnforced) => void boundaryChanges.push(isEnforced),
  })

  function addStore(address: string) {
    const [engine, raftLog] = [surviving(createMemoryEngine()), surviving(createMemoryRaftLog())]
    let node: StorageNode | undefined
    return async function restart({ hasModule }: { readonly hasModule: boolean }): Promise<StorageNode> {
      if (node !== undefined) await settle(node.close())
      await clock.advance(1000)
      const opening = StorageNode.open({
        defaultApiVersion: 1,
        config: { 'storage.engine': 'memory', 'server.advertise-addr': address },
        modules: [...(hasModule ? [apiMigration()] : []), ...defaultModules()],
        parts: {
          ...simulatedParts(clock, random),
          engine: () => engine,
          raftLog: () => raftLog,
          placementDriver: () => Object.assign(pd, { records }),
          rpc: () => inProcessRpc({ clock }, servers),
          listener({ methods, defer }) {
            const server = servers.serve(address, methods)
            defer(() => server.close())
            return { address }
          },
        },
      })
      node = await settle(opening)
      nodes.push(node)
      await settle(node.serve())
      return node
    }
  }

  return {
    ...{ clock, settle, migration, boundaryChanges, addStore },
    phase: async () => (await migration.readStatus()).state.phase,
    /** Writes the state directly, without the controller's checks. */
    async forcePhase(phase: MigrationPhase) {
      const [record] = await records.read(migrationStateName)
      const next = enterPhase((await migration.readStatus()).state, phase)
      await records.replace(migrationStateName, record?.revision ?? 0, JSON.stringify(next))
    },
    async [Symbol.asyncDispose]() {
      for (const node of nodes) await settle(node.close())
      await settle(pd.close())
    },
  }
}

it('names the store that lacks the module before it changes anything, and starts once the store has it', async () => {
  await using cluster = await openCluster()
  const { settle, migration } = cluster
  await cluster.addStore('one:1')({ hasModule: true })
  const restart = cluster.addStore('two:1')
  await restart({ hasModule: true })
  const { storeId } = (await restart({ hasModule: false })).store

  const error = await settle(migration.begin()).catch((caught) => caught)
  expect(error).toBeInstanceOf(MigrationRejectedError)
  expect(error.reasons).toEqual([expect.stringContaining(`store ${storeId} (two:1) lacks the module api-migration`)])
  expect((await migration.readStatus()).state.step).toBe(0)
  expect(cluster.boundaryChanges).toEqual([])

  await restart({ hasModule: true })
  await settle(migration.begin())
  expect(await cluster.phase()).toBe('copying')
})

it('copies nothing while a store lacks the module, even if the check was bypassed, and can be aborted', async () => {
  await using cluster = await openCluster()
  const { settle, migration } = cluster
  const node = await cluster.addStore('one:1')({ hasModule: true })
  const other = await cluster.addStore('two:1')({ hasModule: false })
  await settle(node.raw.put('a', '1'))
  await cluster.forcePhase('preparing')
  await cluster.clock.advance(60_000)
  expect(await cluster.phase()).toBe('preparing')
  await settle(other.raw.put('b', '2'))
  await expect(settle(migration.begin())).rejects.toThrow(/\(two:1\) lacks the module.*\n.*rollback/)
  await expect(settle(migration.commit())).rejects.toThrow('a commit requires phase copying')

  await settle(migration.rollBack())
  await cluster.clock.advance(3000)
  expect(await cluster.phase()).toBe('none')
  expect(await settle(other.raw.batchGet(['a', 'b']))).toEqual([bytes('1'), bytes('2')])
  expect((await settle(other.raw.checksum({}))).pairCount).toBe(2)
  await settle(node.txn((txn) => txn.put('order/1', 'paid')))
})

it.each(['preparing', 'copying', 'stopping', 'committed', 'returning'] as const)(
  'a store without the module refuses to restart or join in phase %s',
  async (phase) => {
    await using cluster = await openCluster()
    const restart = cluster.addStore('one:1')
    await cluster.settle((await restart({ hasModule: true })).close())
    await cluster.forcePhase(phase)
    await expect(restart({ hasModule: false })).rejects.toThrow(CompositionError)
    await expect(cluster.addStore('two:1')({ hasModule: false })).rejects.toThrow('needs apiMigration()')
    // A store that had registered would hold up the migration.
    expect((await cluster.migration.readStatus()).storeIds).toHaveLength(1)
  },
)

it('a store without the module, and with its old config, uses API V2 after the migration', async () => {
  await using cluster = await openCluster()
  const { settle, migration } = cluster
  const restart = cluster.addStore('one:1')
  await settle((await restart({ hasModule: true })).raw.put('a', '1'))
  await settle(migration.begin())
  await cluster.clock.advance(11_000)
  await settle(migration.commit())
  await settle(migration.awaitFinished())
  for (const start of [restart, cluster.addStore('two:1')]) {
    const node = await start({ hasModule: false })
    expect(node.store.apiVersion.name).toBe('V2')
    expect(await settle(node.raw.get('a'))).toEqual(bytes('1'))
  }
})
