import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { emptyBytes, systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { tikvMethods } from '@stratakv/proto'
import { CommitRequest, Context, Mutation, PrewriteRequest } from '@stratakv/proto/kvrpcpb'
import { Peer } from '@stratakv/proto/metapb'
import type { Bench, BenchContext } from '../bench.ts'
import { Clone } from '../clone.ts'
import { type SingleProcessServer, startStrata } from './servers.ts'

export const pausesBench: Bench = {
  name: 'pauses',
  summary: 'the longest pause of the event loop while the profiler starts and during one huge transaction',
  comparesBuilds: true,
  run,
}

async function run({ report, quick, against }: BenchContext): Promise<void> {
  const [keyCount, roundCount] = quick ? [1000, 1] : [100_000, 3]
  report.begin({ keyCount, roundCount })
  using clone = against === undefined ? undefined : await Clone.createAndBuild(against)
  const builds = [undefined, ...(clone ? [{ commit: against!, command: clone.command }] : [])]
  const results = new Map<string, Record<string, number>[]>()
  for (let round = 0; round < roundCount; round++)
    for (const build of builds) {
      const directory = mkdtempSync(join(tmpdir(), 'stratakv-bench-pauses-'))
      const server = await startStrata(directory, { build })
      try {
        results.set(server.impl, [...(results.get(server.impl) ?? []), await measurePauses(server, keyCount)])
      } finally {
        await server.stop()
        rmSync(directory, { recursive: true, force: true })
      }
    }
  for (const name of Object.keys(results.get('stratakv')![0]!)) {
    const median = (impl: string) =>
      results
        .get(impl)!
        .map((pauses) => pauses[name]!)
        .sort((left, right) => left - right)[roundCount >> 1]!
    const common = { case: name, better: 'lower' } as const
    for (const impl of results.keys()) report.measure({ ...common, impl, value: median(impl), unit: 'ms' })
    if (against !== undefined) report.ratio({ ...common, ratio: median('stratakv') / median(against), against })
  }
}

/** Returns the longest pause of each phase, in milliseconds. The server must have just started. */
async function measurePauses({ address }: SingleProcessServer, keyCount: number): Promise<Record<string, number>> {
  const deps = { clock: systemClock(), random: systemRandom() }
  const rpc = grpcRpc(deps)
  const pd = new PdClient({ ...deps, rpc }, { endpoints: [address] })
  const pinger = new Worker(new URL('./ping-worker.js', import.meta.url), { workerData: address })
  const longestPause = async (): Promise<number> => {
    pinger.postMessage(undefined)
    return (await once(pinger, 'message'))[0]
  }
  try {
    await longestPause()
    // Earlier builds start the profiler within this time.
    await sleep(4500)
    const start = await longestPause()

    const { region, leader } = (await pd.regionByKey(emptyBytes))!
    const store = (await pd.store(leader!.storeId))!.address
    const peer = Peer.create({ id: leader!.id, storeId: leader!.storeId })
    const context = Context.create({ regionId: region.id, regionEpoch: region.epoch, peer })
    const keys = Array.from({ length: keyCount }, (_, index) => Buffer.from(`k${index}`))
    const mutations = keys.map((key) => Mutation.create({ key, value: key }))
    const startVersion = await pd.timestamps(1)
    const prewritten = await rpc.unary(
      store,
      tikvMethods.kvPrewrite,
      PrewriteRequest.create({ context, mutations, primaryLock: keys[0]!, startVersion, lockTtl: 60_000 }),
    )
    // The response precedes the write to the engine.
    await sleep(1500)
    const prewrite = await longestPause()

    const commitRequest = CommitRequest.create({ context, keys, startVersion, commitVersion: await pd.timestamps(1) })
    const committed = await rpc.unary(store, tikvMethods.kvCommit, commitRequest)
    await sleep(1500)
    const failure = prewritten.regionError ?? prewritten.errors[0] ?? committed.regionError ?? committed.error
    if (failure !== undefined) throw new Error('the transaction failed', { cause: failure })
    return { start, prewrite, commit: await longestPause() }
  } finally {
    await pinger.terminate()
    await pd.close()
    await rpc.close()
  }
}
