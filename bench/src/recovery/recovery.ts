import { removeFailedStores } from '@stratakv/admin'
import { connect } from '@stratakv/client/grpc'
import { fetchClusterStatus } from '@stratakv/client/internal/pd-http'
import { PdHttpClient, type PdRegions } from '@stratakv/client/pd-http'
import { StrataCluster } from '@stratakv/conformance'
import { sleep, systemClock } from '@stratakv/core'
import type { Bench, BenchContext } from '../bench.ts'

/** Online unsafe recovery with real processes and the default configuration. */
export const recoveryBench: Bench = {
  name: 'recovery',
  summary: 'two of three stores are killed: time until unsafe recovery has made every region writable again',
  run,
}

const storeCount = 3
const pollIntervalMs = 200
const maxWaitMs = 300_000

async function run({ report, quick }: BenchContext): Promise<void> {
  const regionCount = quick ? 10 : 1000
  // A quick run does not wait ten seconds for a store heartbeat.
  const config = quick ? '[raftstore]\npd-store-heartbeat-tick-interval = "1s"\n' : ''
  report.begin({ stores: storeCount, lostStores: storeCount - 1, regions: regionCount })
  const clock = systemClock()
  const waitUntil = async (what: string, isDone: () => Promise<boolean>) => {
    for (const deadline = clock.now() + maxWaitMs; !(await isDone()); await sleep(clock, pollIntervalMs))
      if (clock.now() > deadline) throw new Error(`timed out waiting until ${what}`)
  }
  const cluster = await StrataCluster.start({ storeCount, config }, clock)
  try {
    const endpoints = [cluster.pdAddress]
    const pd = new PdHttpClient({ endpoints })
    const status = () => fetchClusterStatus(pd, Math.floor(clock.unixMs() / 1000))
    const keys = Array.from({ length: regionCount }, (_, at) => `key-${String(at).padStart(6, '0')}`)
    const withEachKey = async (
      use: (raw: Awaited<ReturnType<typeof connect>>['raw'], key: string) => Promise<void>,
    ) => {
      const client = await connect({ pd: endpoints })
      await Promise.all(keys.map((key) => use(client.raw, key))).finally(() => client.close())
    }
    await withEachKey((raw, key) => raw.put(key, key))
    await pd.change('POST', '/regions/split', {
      split_keys: keys.slice(1).map((key) => Buffer.from(key).toString('hex')),
    })
    await waitUntil('all regions are replicated', async () => {
      const { regions } = await pd.get<PdRegions>('/regions')
      const complete = regions?.filter(({ peers, pending_peers }) => peers?.length === storeCount && !pending_peers)
      return complete?.length === regionCount
    })

    for (const store of cluster.stores.slice(1)) await store.stop('SIGKILL')
    const lostStores = async () =>
      (await status()).stores.filter(({ state, notes }) => state !== 'Up' || notes.includes('unreachable'))
    await waitUntil('PD has noticed the loss', async () => (await lostStores()).length === storeCount - 1)
    const startedAt = clock.now()
    const ids = (await lostStores()).map(({ id }) => id)
    await removeFailedStores(ids, { endpoints, confirm: () => true })
    await withEachKey(async (raw, key) => {
      if (Buffer.from((await raw.get(key)) ?? '').toString() !== key) throw new Error(`${key} was lost`)
      await raw.put(key, 'recovered')
    })
    const seconds = (clock.now() - startedAt) / 1000
    report.measure({ case: 'time-to-recover', impl: 'stratakv', value: seconds, unit: 's', better: 'lower' })
    report.note('The time includes the dry run, and a read and a write in every region.')
  } finally {
    await cluster.remove()
  }
}
