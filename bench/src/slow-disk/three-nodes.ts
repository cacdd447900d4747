import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '@stratakv/client/grpc'
import { type ServerProcess, startServer } from '../kv/process.ts'
import { findFreeAddress } from '../kv/servers.ts'
import type { AdjustableDisk, SlowDisk } from '../raft-engine/slow-disk.ts'

export const regionCount = 30
export const regionPrefix = (index: number) => `${index % regionCount}`.padStart(2, '0')
const maxSetupMs = 120_000

export interface BenchNode {
  readonly pdAddress: string
  readonly storeAddress: string
  readonly disk: AdjustableDisk
  readonly process: ServerProcess
}

interface StoreJson {
  readonly store: { readonly address: string }
  readonly status: {
    readonly leader_count: number
    readonly region_count: number
    readonly slow_score: number
    readonly pending_peer_count?: number
  }
}

export interface ThreeNodes {
  readonly client: Awaited<ReturnType<typeof connect>>
  /** The first one leads PD at the start. The last one must stay up. */
  readonly nodes: readonly [BenchNode, BenchNode, BenchNode]
  /** What PD knows of each node's store, in the order of `nodes`. */
  statuses(): Promise<StoreJson['status'][]>
}

/** Runs `work` on three nodes with default settings, each with a PD member, and with balanced leaders. */
export async function withThreeNodes<T>(
  {
    command,
    directory,
    slowDisk,
  }: { readonly command: string; readonly directory: string; readonly slowDisk: SlowDisk },
  work: (cluster: ThreeNodes) => Promise<T>,
): Promise<T> {
  const cwd = mkdtempSync(join(directory, 'nodes-'))
  const addresses = await Promise.all(Array.from({ length: 6 }, findFreeAddress))
  const pd = addresses.slice(0, 3)
  const starting = pd.map(async (pdAddress, index): Promise<BenchNode> => {
    const [storeAddress, disk] = [addresses[3 + index]!, slowDisk.adjustable()]
    const args = [
      ...[command, 'server', '--data-dir', `node-${index}`, '--join', pd.join()],
      ...['--pd-addr', pdAddress, '--addr', storeAddress, '--status-addr', '127.0.0.1:0'],
    ]
    const started = await startServer({ command: process.execPath, args, cwd, readyText: 'Ctrl-C', env: disk.env })
    return { pdAddress, storeAddress, disk, process: started }
  })

  let client: ThreeNodes['client'] | undefined
  try {
    const started = await Promise.all(starting)
    const { client_urls } = await request<{ client_urls: string[] }>(pd[0]!, 'leader')
    const rank = ({ pdAddress }: BenchNode) => (client_urls[0]!.endsWith(pdAddress) ? 0 : 1)
    const nodes = started.sort((left, right) => rank(left) - rank(right)) as [BenchNode, BenchNode, BenchNode]
    const statuses = async () => {
      const { stores } = await request<{ stores: StoreJson[] }>(nodes[2].pdAddress, 'stores')
      return nodes.map(({ storeAddress }) => stores.find(({ store }) => store.address === storeAddress)!.status)
    }

    await waitUntil(async () =>
      (await statuses()).every((store) => store.region_count > 0 && !store.pending_peer_count),
    )
    const keys = Array.from({ length: regionCount - 1 }, (_, index) =>
      Buffer.from(regionPrefix(index + 1)).toString('hex'),
    )
    await request(pd[0]!, 'regions/split', { split_keys: keys })
    await waitUntil(async () => (await statuses()).every((store) => store.leader_count >= regionCount / 3 - 2))
    client = await connect({ pd })
    return await work({ client, nodes, statuses })
  } finally {
    await client?.close()
    // A graceful shutdown would flush all acknowledged writes to the slow disk.
    for (const node of await Promise.allSettled(starting))
      if (node.status === 'fulfilled') await node.value.process.stop('SIGKILL')
    rmSync(cwd, { recursive: true, force: true })
  }
}

/** An error counts as false, because PD does not respond while it elects a leader. */
export async function waitUntil(isDone: () => Promise<boolean>, timeoutMs = maxSetupMs): Promise<void> {
  const deadline = performance.now() + timeoutMs
  while (!(await isDone().catch(() => false))) {
    if (performance.now() > deadline) throw new Error(`timed out waiting for ${isDone}`)
    await sleep(100)
  }
}

async function request<T>(address: string, path: string, body?: object): Promise<T> {
  const response = await fetch(
    `http://${address}/pd/api/v1/${path}`,
    body && { method: 'POST', body: JSON.stringify(body) },
  )
  if (!response.ok) throw new Error(`PD request ${path} failed: ${response.status} ${await response.text()}`)
  return (await response.json()) as T
}
