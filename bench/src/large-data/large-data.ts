import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { poll } from '@stratakv/conformance'
import { GiB, MiB, sleep, systemClock } from '@stratakv/core'
import { allRows, createRowWriter, rowBytes } from '../backup/random-rows.ts'
import type { Bench, BenchContext } from '../bench.ts'
import { runCommand, startServer } from '../kv/process.ts'
import { commandPath, startStrata } from '../kv/servers.ts'
import { peakRssBytes } from '../process-stats.ts'

/** Shows that the operations that touch all data stay within `memory-usage-limit`. It fails if one does not. */
export const largeDataBench: Bench = {
  name: 'large-data',
  summary: 'a full scan, a backup and a new replica of four times more data than the memory limit',
  run,
}

interface PdRegion {
  readonly peers: readonly { readonly role_name: string }[]
  readonly pending_peers?: readonly unknown[]
}

const clock = systemClock()
const limitBytes = GiB(1)
const maxReplicationMs = 1_800_000

async function run({ report, quick, seed }: BenchContext): Promise<void> {
  const dataBytes = quick ? MiB(8) : 4 * limitBytes
  const rows = allRows(dataBytes)
  report.begin({ dataBytes, rowBytes, limitBytes, values: 'incompressible' })
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-large-data-'))
  const configPath = join(directory, 'config.toml')
  await writeFile(configPath, `memory-usage-limit = "${limitBytes}B"\n`)
  const first = await startStrata(directory, { configPath })
  const servers: Pick<typeof first, 'pid' | 'stop'>[] = [first]
  const phase = async (name: string, work: () => Promise<unknown>) => {
    const startedAt = clock.now()
    await work()
    const rate = dataBytes / MiB(1) / ((clock.now() - startedAt) / 1000)
    const peakBytes = Math.max(...servers.map(({ pid }) => peakRssBytes(pid)))
    report.measure({ case: `${name}/rate`, impl: 'stratakv', value: rate, unit: 'MiB/s', better: 'higher' })
    report.measure({
      case: `${name}/memory`,
      impl: 'stratakv',
      value: peakBytes / MiB(1),
      unit: 'MiB',
      better: 'lower',
    })
    assert(peakBytes <= limitBytes, `${name} took ${Math.round(peakBytes / MiB(1))} MiB`)
  }
  try {
    await using client = await connect({ pd: [first.address] })
    await phase('load', () => createRowWriter(client, seed)(rows))
    await phase('scan', async () => {
      let count = 0
      for await (const _ of (await client.snapshot()).scan({ start: 'row/', end: 'row0' })) count++
      assert.equal(count, rows.length)
    })
    await phase('backup', async () => {
      const args = [commandPath, 'backup', join(directory, 'backup'), '--pd', first.address, '--txn', '--json']
      assert.equal(JSON.parse(await runCommand(process.execPath, args, directory)).count, rows.length)
    })
    await phase('add-replica', async () => {
      const addresses = ['--addr', '127.0.0.1:0', '--status-addr', '', '--pd-endpoints', first.address]
      const args = [
        commandPath,
        'server',
        '--data-dir',
        join(directory, 'second'),
        '--config',
        configPath,
        ...addresses,
      ]
      servers.push(await startServer({ command: process.execPath, args, cwd: directory, readyText: 'Ctrl-C' }))
      await poll(clock, maxReplicationMs, 'the second store did not get all regions', () =>
        checkReplicas(first.address),
      )
    })
  } finally {
    for (const server of servers) await server.stop('SIGKILL')
    await rm(directory, { recursive: true, force: true })
  }
  report.note("Memory is the highest resident size of a store so far. A new replica's rate includes PD's store limit.")
}

async function checkReplicas(pdAddress: string): Promise<void> {
  await sleep(clock, 500)
  const { regions } = (await (await fetch(`http://${pdAddress}/pd/api/v1/regions`)).json()) as { regions: PdRegion[] }
  const isReplicated = ({ peers, pending_peers = [] }: PdRegion) =>
    peers.filter(({ role_name }) => role_name === 'Voter').length === 2 && pending_peers.length === 0
  assert.equal(regions.filter(isReplicated).length, regions.length)
}
