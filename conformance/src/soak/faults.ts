import assert from 'node:assert/strict'
import { type Clock, sleep } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { regionKey, splitRegions } from '../api-mode.ts'
import type { Machine, MachineCluster } from '../machine-cluster.ts'
import { poll } from '../poll.ts'
import { keyCount, rawKey } from './load.ts'

const outageMs = 5000
const maxOperatorMs = 60_000

export interface Fault {
  readonly name: string
  inject(): Promise<void>
}

/** Makes one machine the leader of all regions. A leader needs more memory than a follower, and keeps it afterwards. */
export function moveLeaders(cluster: MachineCluster, machine: Machine, clock: Clock): Promise<void> {
  return poll(clock, maxOperatorMs, `the leaders did not move to ${machine.process.name}`, async () => {
    const [storeId] = await cluster.storeIdsOf(machine)
    const elsewhere = (await cluster.regions()).filter(({ leader }) => leader.store_id !== storeId)
    for (const { id } of elsewhere)
      await cluster.request('operators', undefined, { name: 'transfer-leader', region_id: id, to_store_id: storeId })
    assert(elsewhere.length === 0, 'the transfers have only begun')
  })
}

/** The faults of a soak, to be injected in turn. Only the last machine is killed, because a restart hides a leak. */
export function soakFaults(cluster: MachineCluster, clock: Clock): Fault[] {
  const boundary = regionKey({ version: 'v2' }, 'raw', 0, rawKey(keyCount / 2))
  const hex = toHex(boundary).toUpperCase()
  let pauseCount = 0
  return [
    {
      name: 'split',
      inject: () =>
        poll(clock, maxOperatorMs, 'the region did not split', () => splitRegions(cluster.pdAddress, [boundary])),
    },
    {
      name: 'pause',
      async inject() {
        const { program } = cluster.machines[pauseCount++ % cluster.machines.length]!.process
        program!.signal('SIGSTOP')
        await sleep(clock, outageMs)
        program!.signal('SIGCONT')
      },
    },
    {
      name: 'merge',
      inject: () =>
        poll(clock, maxOperatorMs, 'the regions did not merge', async () => {
          const regions = await cluster.regions()
          const right = regions.find(({ start_key }) => start_key === hex)
          if (right === undefined) return
          const left = regions.find(({ end_key }) => end_key === hex)
          const operator = { name: 'merge-region', source_region_id: left?.id, target_region_id: right.id }
          await cluster.request('operators', undefined, operator)
          assert.fail('the merge has only begun')
        }),
    },
    {
      name: 'kill',
      async inject() {
        const machine = cluster.machines.at(-1)!
        await machine.process.stop('SIGKILL')
        await sleep(clock, outageMs)
        await cluster.restart(machine)
      },
    },
    {
      name: 'PD leader change',
      inject: () =>
        poll(clock, maxOperatorMs, 'the PD leader did not resign', async () => {
          await cluster.request('leader/resign', undefined, {})
        }),
    },
  ]
}
