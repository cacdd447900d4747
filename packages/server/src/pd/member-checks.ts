import { type ClusterId, StrataError } from '@stratakv/core'
import { PdConnection } from '@stratakv/grpc'
import { describeMember } from '@stratakv/pd-server'
import { DataDirectoryError } from '../data-directory/data-directory-error.ts'
import type { StartCount } from '../data-directory/start-count.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'

// A start with the wrong directory must change nothing, so that the next start with the right one succeeds. These checks
// therefore run before the PD member takes part in Raft.

/** Short, because a cluster that does not respond may be waiting for this member. */
const timeoutMs = 1000

/**
 * Checks a member's directory against the running members. They need no leader, which this member's vote might elect.
 * @throws SERVER_DATA_DIRECTORY_CLUSTER, SERVER_DATA_DIRECTORY_OUTDATED
 */
export async function checkMemberDirectory(
  runtime: NodeRuntime,
  {
    directory,
    clusterId,
    memberId,
    starts,
  }: { directory: string; clusterId: ClusterId; memberId: bigint; starts: StartCount },
): Promise<void> {
  const join = runtime.context.config.current['embedded-pd.join']
  const request = { startCountName: starts.record.name }
  const responses = await Promise.all(join.map((address) => describeMember(runtime.rpc, address, timeoutMs, request)))
  const members = responses.filter((response) => response !== undefined)
  const own = members.filter(({ cluster }) => cluster === `${clusterId}`)
  const foreign = members.filter(({ cluster }) => cluster !== undefined && cluster !== `${clusterId}`)

  // A minority of another cluster is its own operator's mistake, and must not keep this member from starting.
  if (2 * foreign.length > join.length)
    throw new DataDirectoryError(
      'SERVER_DATA_DIRECTORY_CLUSTER',
      `${directory} belongs to cluster ${clusterId}, but the members at ${join.join(', ')} belong to cluster ${foreign[0]!.cluster}: correct the data directory or --join`,
    )

  // The members reject a copy of a running one themselves, and their error names the original.
  if (own.some(({ self }) => BigInt(self.id) === memberId)) return
  await starts.checkAgainst(own.flatMap(({ startCount }) => startCount ?? []))
}

/**
 * Returns what a node must wait for before its empty PD member replaces the old one. While the store at its address is still
 * expected back, an empty directory is more likely a volume that is not mounted, and PD's quorum must not depend on it.
 *
 * @param dataClusterId the cluster of the node's store; `undefined` if that is new too
 */
export async function waitBeforeReplacing(
  runtime: NodeRuntime,
  endpoint: string,
  dataClusterId: ClusterId | undefined,
): Promise<string | undefined> {
  const config = runtime.context.config.current
  const address = config['server.advertise-addr'] || config['server.addr']
  try {
    return await withPd(runtime, [endpoint], async (pd) => {
      if (dataClusterId !== undefined)
        return dataClusterId === (await pd.clusterId())
          ? undefined
          : `a restart with the right directory: this one belongs to another cluster, ${dataClusterId}`

      const stores = (await pd.isBootstrapped()) ? await pd.stores({ includeTombstones: false }) : []
      const id = stores.find((store) => store.address === address && store.state === 'up')?.id
      return id === undefined
        ? undefined
        : `store ${id} at ${address} to be removed, because this data directory is empty. If it is the wrong one, restart with the right one. If the data is lost: DELETE /pd/api/v1/store/${id}?force=true`
    })
  } catch (error) {
    if (error instanceof StrataError) return 'a leader'
    throw error
  }
}

async function withPd<T>(
  { context, rpc }: NodeRuntime,
  endpoints: readonly string[],
  use: (client: PdConnection['client']) => Promise<T>,
): Promise<T> {
  const { client } = new PdConnection({ ...context, rpc }, { endpoints, timeoutMs, maxBackoffMs: 2 * timeoutMs })
  try {
    return await use(client)
  } finally {
    client.close()
  }
}
