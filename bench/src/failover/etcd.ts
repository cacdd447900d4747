import assert from 'node:assert/strict'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { sleep, systemClock } from '@stratakv/core'
import { startEtcdCluster } from '../raft/clusters.ts'
import { connectClient } from './clients.ts'
import { Load, type LoadStats } from './load.ts'

const clock = systemClock()
const phaseMs = 1000

/**
 * The faults that apply to etcd. Go programs bypass the library that hangs a disk, and the preload script that routes
 * a node's connections through the links.
 */
export const etcdSignals = { crash: 'SIGKILL', freeze: 'SIGSTOP' } as const

/** Signals the leader of a new three-member etcd with the default settings, under the light load. */
export async function failEtcdLeader(directory: string, signal: NodeJS.Signals, seed: number): Promise<LoadStats> {
  const etcd = await startEtcdCluster(mkdtempSync(join(directory, 'etcd-')), 3)
  try {
    const addresses = etcd.address.split(',')
    const leader = (await Promise.all(addresses.map(isLeader))).indexOf(true)
    assert(leader >= 0, 'etcd has no leader')
    // This is etcd's best case. Its client would keep sending a third of its attempts to a frozen member.
    const followers = addresses.toSpliced(leader, 1)
    await using load = new Load(await connectClient('etcd', followers), 1, seed)
    await load.sweep()
    await load.stop()

    load.startLight()
    await sleep(clock, phaseMs)
    assert(await isLeader(addresses[leader]!), "etcd's leader has moved")
    process.kill(etcd.pids[leader]!, signal)
    await sleep(clock, phaseMs)
    await load.drain()
    const stats = await load.stop()
    assert((await Promise.all(followers.map(isLeader))).includes(true), 'etcd did not elect another leader')
    await load.verify()
    return stats
  } finally {
    await etcd.stop('SIGKILL')
  }
}

async function isLeader(address: string): Promise<boolean> {
  return /^etcd_server_is_leader 1$/m.test(await (await fetch(`http://${address}/metrics`)).text())
}
