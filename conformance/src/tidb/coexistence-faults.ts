import assert from 'node:assert/strict'
import { type Clock, concatBytes, type Random, sleep } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { encodeBytes } from '@stratakv/wasm'
import { splitRegions } from '../api-mode.ts'
import { maxRecoveryMs } from '../chaos/epoch.ts'
import type { Machine, MachineCluster } from '../machine-cluster.ts'
import { pick } from '../pick.ts'
import { poll } from '../poll.ts'
import type { Fault } from '../soak/faults.ts'

/** Longer than the default election timeout of 10 s, which a follower extends at random. */
const outageMs = 15_000

/** The region boundary at a row of a TiDB table whose clustered primary key has several integer columns. */
export function rowBoundary(tableId: bigint, primaryKey: readonly bigint[]): Uint8Array {
  const comparable = (value: bigint) => {
    const buffer = Buffer.alloc(8)
    buffer.writeBigUInt64BE(value + 2n ** 63n)
    return buffer
  }
  const intFlag = Uint8Array.of(3)
  const handle = primaryKey.flatMap((value) => [intFlag, comparable(value)])
  return encodeBytes(concatBytes(Buffer.from('t'), comparable(tableId), Buffer.from('_r'), ...handle))
}

/**
 * The faults of the coexistence test, to be injected in turn. Each throws unless it has taken effect.
 * @param boundaries keys in the data of each workload, at which regions are split and merged again
 */
export function coexistenceFaults(
  cluster: MachineCluster,
  boundaries: readonly Uint8Array[],
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Fault[] {
  const hexKeys = boundaries.map((key) => toHex(key).toUpperCase())
  let outageCount = 0
  // Every third outage hits the PD leader for certain.
  const nextVictim = (): Promise<Machine> =>
    poll(clock, maxRecoveryMs, 'PD has no leader', () =>
      outageCount++ % 3 === 0 ? cluster.pdLeaderMachine() : pick(random, cluster.machines),
    )
  return [
    {
      name: 'split',
      inject: () =>
        poll(clock, maxRecoveryMs, 'the regions did not split', async () => {
          await splitRegions(cluster.pdAddress, boundaries)
          const starts = new Set((await cluster.regions()).map(({ start_key }) => start_key))
          for (const hex of hexKeys) assert(starts.has(hex), `no region starts at ${hex}`)
        }),
    },
    {
      name: 'kill',
      async inject() {
        const machine = await nextVictim()
        assert.equal(await machine.process.stop('SIGKILL'), 'SIGKILL')
        await sleep(clock, outageMs)
        await cluster.restart(machine)
      },
    },
    {
      name: 'merge',
      async inject() {
        for (const hex of hexKeys)
          await poll(clock, maxRecoveryMs, 'the regions did not merge', () => merge(cluster, hex))
      },
    },
    {
      name: 'pause',
      async inject() {
        const machine = await nextVictim()
        machine.process.program!.signal('SIGSTOP')
        try {
          await sleep(clock, 1000)
          const silence = assert.rejects(cluster.request('version', machine), 'a paused machine has answered')
          await Promise.all([silence, sleep(clock, outageMs)])
        } finally {
          machine.process.program!.signal('SIGCONT')
        }
        await poll(clock, maxRecoveryMs, 'the machine did not resume', () => cluster.request('version', machine))
      },
    },
  ]
}

/** Asks PD to merge the two regions that meet at a key. @throws until one region spans that key */
async function merge(cluster: MachineCluster, hex: string): Promise<void> {
  const regions = await cluster.regions()
  if (regions.some(({ start_key, end_key }) => start_key < hex && (end_key === '' || hex < end_key))) return
  await cluster.request('operators', undefined, {
    name: 'merge-region',
    source_region_id: regions.find(({ end_key }) => end_key === hex)?.id,
    target_region_id: regions.find(({ start_key }) => start_key === hex)?.id,
  })
  assert.fail('the merge has only begun')
}
