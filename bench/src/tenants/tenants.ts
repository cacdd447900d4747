import { fork } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { PdHttpClient } from '@stratakv/client/pd-http'
import type { Bench, BenchContext } from '../bench.ts'
import { nextMessage } from '../child-message.ts'
import { type SingleProcessServer, startStrata } from '../kv/servers.ts'
import { median } from '../rounds.ts'

export const tenantsBench: Bench = {
  name: 'tenants',
  summary: "a quiet tenant's latency beside a busy one, against a separate node on the same machine",
  hasSelectableCases: true,
  run,
}

const probeIntervalMs = 20
const probes = {
  get: async (client: TikvClient) => void (await (await client.snapshot()).get('key')),
  put: (client: TikvClient) => client.txn((txn) => txn.put('key', 'value')),
}

async function run(context: BenchContext): Promise<void> {
  const { report, quick, isSelected } = context
  const durationMs = quick ? 500 : 12_000
  report.begin({ durationMs, probeIntervalMs })
  for (const workload of ['import', 'scans', 'batch-writers'].filter(isSelected)) {
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-bench-tenants-'))
    const servers: SingleProcessServer[] = []
    try {
      for (const name of ['shared', 'separate']) servers.push(await startNode(join(directory, name)))
      await measure(context, workload, durationMs, servers[0]!.address, servers[1]!.address)
    } finally {
      for (const server of servers) await server.stop()
      await rm(directory, { recursive: true, force: true })
    }
  }
  report.note(
    'The separate node competes for the CPU and the disk, but has no other tenant. Goal: at most 3 times its latency.',
  )
}

async function startNode(directory: string): Promise<SingleProcessServer> {
  await mkdir(directory)
  const configPath = join(directory, 'config.toml')
  await writeFile(configPath, '[storage]\napi-version = 2\n')
  const server = await startStrata(directory, { configPath })
  const pd = new PdHttpClient({ endpoints: [server.address] })
  for (const name of ['busy', 'quiet']) await pd.callV2('POST', '/keyspaces', { name })
  return server
}

async function measure(
  { report }: BenchContext,
  workload: string,
  durationMs: number,
  sharedPd: string,
  separatePd: string,
): Promise<void> {
  await using shared = await connect({ pd: [sharedPd], keyspace: 'quiet' })
  await using separate = await connect({ pd: [separatePd], keyspace: 'quiet' })
  const sides = Object.entries({ shared, separate })
  for (let count = 0; count < durationMs / 100; count++)
    for (const [, client] of sides) for (const probe of Object.values(probes)) await probe(client)
  const load = fork(new URL('./load.js', import.meta.url), [sharedPd, workload])
  const throughput = async (during: () => Promise<unknown>) => {
    const count = () => {
      load.send('count')
      return nextMessage<number>(load)
    }
    const [before, startedAt] = [await count(), performance.now()]
    await during()
    return (1000 * ((await count()) - before)) / (performance.now() - startedAt)
  }
  try {
    await nextMessage(load)
    await sleep(durationMs / 4)
    const alone = await throughput(() => sleep(durationMs))
    const latencies = new Map<string, number[]>()
    const beside = await throughput(async () => {
      for (const endsAt = performance.now() + durationMs; performance.now() < endsAt; )
        for (const [name, probe] of Object.entries(probes))
          for (const [impl, client] of sides) {
            await sleep(probeIntervalMs)
            const startedAt = performance.now()
            await probe(client)
            latencies.set(`${name} ${impl}`, [
              ...(latencies.get(`${name} ${impl}`) ?? []),
              performance.now() - startedAt,
            ])
          }
    })
    for (const name of Object.keys(probes)) {
      const values = sides.map(([impl]) => median(latencies.get(`${name} ${impl}`)!))
      const label = { case: `${workload}/${name}`, better: 'lower' } as const
      for (const [index, [impl]] of sides.entries())
        report.measure({ ...label, impl, value: values[index]!, unit: 'ms' })
      report.ratio({ ...label, ratio: values[0]! / values[1]!, against: 'separate' })
    }
    for (const [impl, value] of Object.entries({ alone, beside }))
      report.measure({ case: `${workload}/busy tenant`, impl, value, unit: 'pairs/s', better: 'higher' })
  } finally {
    load.kill()
  }
}
