/** @module-tag long */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { backUpCluster, collectGarbage, rebuildPd, restoreCluster } from '@stratakv/admin'
import { changeDataMethods, pdMethods, tikvMethods } from '@stratakv/proto'
import { StorageNode } from '@stratakv/server'
import { expect, it, onTestFinished } from 'vitest'
import { methodRules } from '../../packages/access-control/src/rules/method-rules.ts'
import { modules, SharedCluster, text } from './shared-cluster.ts'
import { fuzzTenant } from './tenant-fuzzer.ts'

const requestCount = Number(process.env.TENANT_FUZZ_REQUESTS ?? 20_000)
const seed = Number(process.env.TENANT_FUZZ_SEED ?? 1)

// Without built-in GC, only the attacker could move the safe point.
const config = { 'pessimistic-txn.wait-for-lock-timeout': 10, 'gc.enable': false }

async function fuzz(count: number) {
  await using cluster = await SharedCluster.start({ config })
  return await fuzzTenant(cluster, seed, count)
}

const ttlSeconds = 10 * 365 * 86_400
type Client = Awaited<ReturnType<StorageNode['keyspace']>>

/** The victim's pairs. It also checks the TTL. */
async function contentOf(bank: Client): Promise<string[]> {
  const pairs: string[] = []
  for (const scan of [bank.raw.scan({}), (await bank.snapshot()).scan({})])
    for await (const { key, value } of scan) pairs.push(`${text(key)} ${text(value)}`)
  expect(await bank.raw.getKeyTtl('invoice')).toBeGreaterThan(ttlSeconds - 3600)
  return pairs
}

async function expectWatchToWork(bank: Client): Promise<void> {
  const from = (await bank.snapshot()).timestamp
  await bank.txn((txn) => txn.put('watched', 'value'))
  for await (const { key } of bank.changes({ from })) return expect(text(key)).toBe('watched')
}

it(`a tenant learns and changes nothing of another with ${requestCount} requests, also not later`, async ({
  annotate,
}) => {
  const root = await mkdtemp(join(tmpdir(), 'stratakv-tenants-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const [dataDir, backup] = [join(root, 'data'), join(root, 'backup')]
  const options = { dataDir, config: { ...config, 'storage.engine': 'auto' } } as const
  await using cluster = await SharedCluster.start(options)
  await using bank = await cluster.connect('bank', 'bank')
  const watched = (async () => {
    for await (const { key } of bank.changes()) if (text(key) === 'watched') return
  })()
  const { transferCount, deniedCount } = await fuzzTenant(cluster, seed, requestCount)
  await annotate(`${deniedCount} denials, ${transferCount} transfers`)
  expect(transferCount).toBeGreaterThan(0)
  expect(deniedCount).toBeGreaterThan(requestCount / 10)
  // The attacker's streams are still stalled, and its locks still in place.
  await bank.raw.put('invoice', 'value', { ttlSeconds })
  await Promise.all([expectWatchToWork(bank), watched])
  const expected = await contentOf(bank)

  const remote = { endpoints: [cluster.endpoints.pd], security: cluster.certificates.of('admin') }
  await collectGarbage(remote)
  expect(await contentOf(bank)).toEqual(expected)
  const exceptShop = (error: Error) =>
    expect(error.message).toMatch(/^the backup lacks keyspace shop[^,]*, because [^,.]*\./)
  await backUpCluster(remote, backup, { lockTimeoutSeconds: 5 }).catch(exceptShop)
  await using target = await StorageNode.open({ config: { 'storage.engine': 'memory' } })
  await restoreCluster(target, backup).catch(exceptShop)
  expect(await contentOf(await target.keyspace('bank'))).toEqual(expected)

  await cluster.node.close()
  await rebuildPd(dataDir, { confirm: () => true })
  await using rebuilt = await StorageNode.open({
    dataDir,
    modules: modules(),
    config: { ...cluster.certificates.config(), ...options.config },
  })
  expect(await contentOf(await rebuilt.keyspace('bank'))).toEqual(expected)
  await expectWatchToWork(await rebuilt.keyspace('bank'))
})

it.each([
  [tikvMethods.rawScan.path, 'check', 'has revealed the marker'],
  [tikvMethods.kvResolveLock.path, 'check', /was resolved|was aborted|has changed|has revealed/],
  [changeDataMethods.eventFeed.path, 'check', 'has revealed the marker'],
  [pdMethods.getRegionByID.path, 'mask', 'has revealed the marker'],
  [pdMethods.advanceTxnSafePoint.path, 'check', /safe point/],
] as const)('the fuzzer fails if %s has no %s', async (path, name, message) => {
  const rule = methodRules.get(path)!
  const saved = { [name]: rule[name] }
  onTestFinished(() => void Object.assign(rule, saved))
  delete rule[name]
  await expect(fuzz(20_000)).rejects.toThrow(message)
})
