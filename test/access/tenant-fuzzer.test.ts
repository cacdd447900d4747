/** @module-tag long */
import { changeDataMethods, pdMethods, tikvMethods } from '@stratakv/proto'
import { expect, it, onTestFinished } from 'vitest'
import { methodRules } from '../../packages/access-control/src/rules/method-rules.ts'
import { modules, SharedCluster } from './shared-cluster.ts'
import { fuzzTenant } from './tenant-fuzzer.ts'

const requestCount = Number(process.env.TENANT_FUZZ_REQUESTS ?? 20_000)
const seed = Number(process.env.TENANT_FUZZ_SEED ?? 1)

async function fuzz(count: number) {
  // Without GC, only the attacker could move the safe point.
  const options = {
    modules: modules().filter(({ name }) => name !== 'gc'),
    config: { 'pessimistic-txn.wait-for-lock-timeout': 10 },
  }
  await using cluster = await SharedCluster.start(options)
  return await fuzzTenant(cluster, seed, count)
}

it(`a tenant learns and changes nothing of another with ${requestCount} requests`, async ({ annotate }) => {
  const { transferCount, deniedCount } = await fuzz(requestCount)
  await annotate(`${deniedCount} denials, ${transferCount} transfers`)
  expect(transferCount).toBeGreaterThan(0)
  expect(deniedCount).toBeGreaterThan(requestCount / 10)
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
