import { type KeyspaceResponse, listKeyspaces } from '@stratakv/client/internal/pd-http'
import { keyspaceLimitKeys } from '@stratakv/cluster-records'
import type { Timer } from '@stratakv/core'
import type { Store } from '../contracts/store.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'

/** Each keyspace lengthens the interval, which bounds the load on PD. */
const minPollIntervalMs = 2000
const pollIntervalMsPerKeyspace = 20

type Keyspace = Pick<KeyspaceResponse, 'name' | 'state' | 'config'>

/** Warns once about each keyspace whose limits or state this store ignores, because it lacks `keyspaceControl()`. */
export function watchUnenforcedLimits(runtime: NodeRuntime, store: Store): void {
  const { context, modules, options, parts, pd, stack, closing } = runtime
  if (!store.apiVersion.hasKeyspaces || modules.has('keyspace-control')) return
  // Behind a custom network or PD, there may be no HTTP API.
  const hasPdHttp = parts.rpc === undefined && parts.placementDriver === undefined
  if (!hasPdHttp && pd.leader === undefined) return

  const list = async (): Promise<readonly Keyspace[]> =>
    pd.leader?.()?.keyspaces.all() ?? (hasPdHttp ? listKeyspaces(store.pdHttp, closing) : [])
  const reported = new Set<string>()
  let timer: Timer | undefined
  const poll = async () => {
    // Other components report that PD is unavailable.
    const keyspaces = await list().catch(() => [])
    if (closing.aborted) return
    timer = context.clock.after(minPollIntervalMs + pollIntervalMsPerKeyspace * keyspaces.length, poll)

    for (const message of keyspaces.map(describeLimits)) {
      if (message === undefined || reported.has(message)) continue
      reported.add(message)
      if (options.logger === undefined) process.emitWarning(message, { code: 'SERVER_KEYSPACE_LIMITS' })
      else context.logger.warn(message)
    }
  }
  stack.defer(() => timer?.cancel())
  void poll()
}

function describeLimits({ name, state, config = {} }: Keyspace): string | undefined {
  const lowerState = state.toLowerCase()
  const limits: string[] = Object.values(keyspaceLimitKeys).filter((key) => config[key] !== undefined)
  if (lowerState !== 'enabled') limits.push(`the state ${lowerState}`)
  if (limits.length === 0 || lowerState === 'tombstone') return undefined
  return `keyspace ${name} has ${limits.join(' and ')}, which this node does not enforce: add the module keyspaceControl() of @stratakv/keyspace-control`
}
