import { keyspacePrefix } from '@stratakv/api-v2'
import { KeyspaceNotEnabledError } from '@stratakv/client'
import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { type StoreMeta, systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { readToken } from '@stratakv/server/internal'
import type { LocksReport } from '@stratakv/status-server/internal/reports'
import { Command, Option } from 'commander'
import { defaultPdAddress, parseEndpoints } from './backup-flags.ts'
import { CommandError } from './command-error.ts'
import { connectDataClient } from './data/data-connection.ts'
import { flagValueError } from './flag-value.ts'
import { formatLocks, type StoreLocks } from './locks-format.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

interface LocksFlags extends SecurityFlags {
  readonly pd: string
  readonly json?: boolean
  readonly abort?: string
}

/** Per-store request timeout. A store that times out is skipped. */
const requestTimeoutMs = 5000

/** `stratakv locks` shows the locks of a running cluster. */
export function locksCommand(): Command {
  return new Command('locks')
    .description('Show the locks of a running cluster: holders, waiters and deadlocks.')
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .option('--json', 'print one JSON object per store')
    .addOption(
      new Option('--abort <keyspace>', 'abort all open transactions of a keyspace, and remove their locks').conflicts(
        'json',
      ),
    )
    .action((flags: LocksFlags) => (flags.abort === undefined ? showLocks(flags) : abortTransactions(flags)))
}

function abortTransactions(flags: LocksFlags): Promise<void> {
  return withErrorReporting(async () => {
    // A client without a keyspace would reach the locks of all.
    if (flags.abort === '') throw flagValueError('--abort', '', 'the name of a keyspace')
    const pd = new PdHttpClient({ endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) })
    let range = {}
    await using client = await connectDataClient({ ...flags, keyspace: flags.abort! }).catch(async (error) => {
      if (!(error instanceof KeyspaceNotEnabledError)) throw error
      const { id } = await pd.callV2<{ id: number }>('GET', `/keyspaces/${flags.abort}`)
      range = { prefix: keyspacePrefix('txn', id) }
      return connectDataClient({ ...flags, keyspace: '' })
    })
    const { resolvedCount } = await client.resolveLocksBefore(await client.timestamp(), range, { force: true })
    process.stdout.write(`removed ${resolvedCount} ${resolvedCount === 1 ? 'lock' : 'locks'}\n`)
  })
}

function showLocks(flags: LocksFlags): Promise<void> {
  return withErrorReporting(async () => {
    const clock = systemClock()
    const deps = { clock, random: systemRandom() }
    const security = toSecurityOptions(flags)
    const rpc = grpcRpc(deps, security === undefined ? {} : { security })
    const placementDriver = new PdClient({ ...deps, rpc }, { endpoints: parseEndpoints(flags.pd), failFast: true })

    try {
      const stores = await placementDriver.stores({ includeTombstones: false })
      const token = await readToken(placementDriver.records, deps.random)
      const storeLocks = await Promise.all(
        stores.map(
          async (store): Promise<StoreLocks> => ({ storeId: store.id, locks: await fetchLocks(store, token, flags) }),
        ),
      )

      if (flags.json) {
        for (const { storeId, locks } of storeLocks) {
          const result = locks instanceof Error ? { error: locks.message } : locks
          process.stdout.write(`${JSON.stringify({ store_id: storeId, ...result })}\n`)
        }
      } else process.stdout.write(formatLocks(storeLocks, clock.unixMs()))
    } finally {
      placementDriver.close()
      await rpc.close()
    }
  })
}

/**
 * Fetches the locks of a store from its status port. Returns the error instead of throwing it.
 * @param token the cluster's access token. A store that is reachable from other machines requires this token or a
 * client certificate.
 */
async function fetchLocks(
  { statusAddress }: StoreMeta,
  token: string,
  flags: SecurityFlags,
): Promise<LocksReport | Error> {
  if (statusAddress === '')
    return new CommandError('STRATAKV_NO_LOCKS_REPORT', 'it has no status port (server.status-addr)')

  try {
    const { status, text } = await sendHttpRequest({
      method: 'GET',
      address: statusAddress,
      path: '/locks',
      headers: { authorization: `Bearer ${token}` },
      security: toSecurityOptions(flags),
      timeoutMs: requestTimeoutMs,
    })
    if (status === 404) return new CommandError('STRATAKV_NO_LOCKS_REPORT', 'it is not a StrataKV store')
    if (status !== 200) return new CommandError('STRATAKV_NO_LOCKS_REPORT', `its status port returned HTTP ${status}`)
    return JSON.parse(text) as LocksReport
  } catch (cause) {
    return new CommandError('STRATAKV_NO_LOCKS_REPORT', cause instanceof Error ? cause.message : String(cause), {
      cause,
    })
  }
}
