import { writeFileSync } from 'node:fs'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { expect, onTestFinished } from 'vitest'
import { NodeProcess, type NodeProcessOptions } from './node-process.ts'

/** Starts a process that is killed after the test. */
export async function startNode(options: NodeProcessOptions): Promise<NodeProcess> {
  const node = await NodeProcess.start(options)
  onTestFinished(() => node[Symbol.asyncDispose]())
  return node
}

/** Writes a configuration file with short heartbeat and election intervals, and returns its flags. */
export function quickConfigFlags(directory: string, extra = ''): string[] {
  const path = `${directory}/quick.toml`
  writeFileSync(
    path,
    `${extra}
[raftstore]
pd-heartbeat-tick-interval = "2s"
pd-store-heartbeat-tick-interval = "1s"
raft-base-tick-interval = "300ms"
raft-store-max-leader-lease = "2s"
`,
  )
  return ['--config', path]
}

/** Calls `use` with a PD client, and closes it. */
export async function withPd<T>(endpoints: readonly string[], use: (pd: PdClient) => Promise<T>): Promise<T> {
  const deps = { clock: systemClock(), random: systemRandom() }
  const rpc = grpcRpc(deps)
  const pd = new PdClient({ rpc, ...deps }, { endpoints })
  try {
    return await use(pd)
  } finally {
    pd.close()
    await rpc.close()
  }
}

/** Waits until every region has `count` voters, and none of them lags. */
export async function waitForReplicas(endpoints: readonly string[], count: number): Promise<void> {
  type Regions = { regions: { peers: { is_learner?: boolean }[]; pending_peers?: unknown[]; leader?: unknown }[] }
  const http = new PdHttpClient({ endpoints })
  const isReplicated = async () => {
    const { regions } = await http.get<Regions>('/regions')
    const isComplete = ({ peers, pending_peers, leader }: Regions['regions'][number]) =>
      leader && !pending_peers?.length && peers.length === count && peers.every((peer) => !peer.is_learner)
    return regions.length > 0 && regions.every(isComplete)
  }
  await expect.poll(isReplicated, { interval: 250 }).toBe(true)
}
