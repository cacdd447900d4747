import { operatorSources } from '@stratakv/cluster-records'
import { type Clock, chain, jsonResponse, type MaybePromise, type RegionId, ServerIsBusyError } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import {
  type CommandCall,
  type CommandHandler,
  type CommandRequest,
  defineModule,
  type Module,
  type Store,
} from '@stratakv/server'
import { FairScheduler } from './fair-scheduler.ts'
import { guardFeeds } from './feed-guard.ts'
import { type MeteredCommand, meteredCommands, responseBytes } from './metered-commands.ts'
import { type PointReads, quotaRejection } from './size-quota.ts'
import type { Tenant } from './tenant.ts'
import { Tenants } from './tenants.ts'

/** The API of the module `keyspace-control`. It is `undefined` in an embedded database and in a standalone PD. */
export interface KeyspaceControl {
  /** The name of the keyspace of a region on this store, or `(TiDB)`. `undefined` unless it has had a request. */
  keyspaceOfRegion(regionId: RegionId): string | undefined
}

/**
 * The module `keyspace-control` shares a store between keyspaces. It counts their requests, schedules them fairly under
 * overload, and applies their state, size quota and bandwidth limits. TiDB's data counts as one keyspace. It serves the
 * counts at `/keyspaces` on the status port. It does nothing with API V1, or in an embedded database.
 */
export function keyspaceControl(): Module<KeyspaceControl | undefined> {
  return defineModule({
    name: 'keyspace-control',
    setup(node): KeyspaceControl | undefined {
      if (node.isEmbedded || !node.hasStore) return undefined

      const { clock } = node
      let store: Store | undefined
      const tenants = new Tenants(node)
      const isThrottled = () => Number.isFinite(store?.flowController?.limits.bytesPerSecond)
      const scheduler = new FairScheduler({ clock, isThrottled })

      // The node waits for the commands in flight before it runs deferred functions.
      const close = () => {
        scheduler.close()
        tenants.close()
      }
      node.closing.addEventListener('abort', close)
      node.defer(close)

      node.beforeStart((opened) => {
        store = opened
      })
      node.route({
        method: 'GET',
        path: '/keyspaces',
        handle: () => jsonResponse(200, { keyspaces: tenants.report() }),
      })

      const reads: PointReads = {}
      node.intercept({
        storeMethod: (next) => guardFeeds({ clock, tenants }, next),
        command(next, { path }) {
          for (const name of ['rawGet', 'kvGet'] as const)
            if (path === tikvMethods[name].path) Object.assign(reads, { [name]: next })
          const metered = meteredCommands.get(path)
          if (metered === undefined || (store !== undefined && !store.apiVersion.hasKeyspaces)) return next
          return control({ clock, tenants, scheduler, reads }, metered as MeteredCommand<CommandRequest>, next)
        },
      })

      return {
        keyspaceOfRegion(regionId) {
          const region = store?.regions.find(({ id }) => id === regionId)
          return region && tenants.nameAt(region.startKey)
        },
      }
    },
  })
}

interface ControlDeps {
  readonly clock: Clock
  readonly tenants: Tenants
  readonly scheduler: FairScheduler
  readonly reads: PointReads
}

function control<Req extends CommandRequest, Res>(
  { clock, tenants, scheduler, reads }: ControlDeps,
  metered: MeteredCommand<Req>,
  next: CommandHandler<Req, Res>,
): CommandHandler<Req, Res> {
  const { kind } = metered
  const isScheduled = kind === 'read' || kind === 'write'

  const execute = (tenant: Tenant, request: Req, call: CommandCall): MaybePromise<Res> => {
    if (kind !== 'read') return next(request, call)
    return chain(next(request, call), (response) => {
      const bytes = responseBytes(response)
      tenant.totals.readBytes += bytes
      // The size of a read is known only now, so the next one pays for it.
      if (Number.isFinite(tenant.readLimiter.bytesPerSecond) && !isOperator(request)) tenant.readLimiter.consume(bytes)
      tenants.onCounted()
      return response
    })
  }

  const schedule = (tenant: Tenant, writeBytes: number, request: Req, call: CommandCall, now: number) => {
    tenant.totals.writtenBytes += writeBytes
    tenant.onAdded(writeBytes)
    if (!scheduler.isContended(tenant.share, now)) return execute(tenant, request, call)
    const run = async () => execute(tenant, request, call)
    return scheduler.run(tenant.share, writeBytes, run, kind === 'read' ? responseBytes : () => 0)
  }

  const admit = (tenant: Tenant, request: Req, call: CommandCall, now: number): MaybePromise<Res> => {
    tenant.totals.requestCount++
    tenants.onCounted()
    const isExempt = kind === 'commit' || isOperator(request)
    const rejection = isExempt
      ? undefined
      : (tenant.disabledReason ?? quotaRejection(reads, tenant, metered, request, call))
    if (rejection === undefined) return throttle(tenant, request, call, now)

    return chain(rejection, (reason) => {
      if (reason === undefined) return throttle(tenant, request, call, clock.now())
      tenant.totals.throttledCount++
      tenants.onCounted()
      return call.reject(reason)
    })
  }

  const throttle = (tenant: Tenant, request: Req, call: CommandCall, now: number): MaybePromise<Res> => {
    if (!isScheduled) return next(request, call)
    const writeBytes = metered.writeBytes?.(request) ?? 0
    const limiter = kind === 'read' ? tenant.readLimiter : tenant.writeLimiter
    if (!Number.isFinite(limiter.bytesPerSecond) || isOperator(request))
      return schedule(tenant, writeBytes, request, call, now)
    return chain(limiter.acquire(writeBytes, Number.POSITIVE_INFINITY), (result) => {
      tenants.onCounted()
      if (typeof result !== 'object') return schedule(tenant, writeBytes, request, call, clock.now())
      tenant.totals.throttledCount++
      throw new ServerIsBusyError(`keyspace ${tenant.name} is at its ${kind} limit`, result.retryAfterMs)
    })
  }

  return (request, call) => {
    const now = clock.now()
    const tenant = tenants.of(metered.keyOf(request), now)
    if (tenant === undefined) return next(request, call)
    const refreshed = tenant.refresh(now)
    if (refreshed === undefined) return admit(tenant, request, call, now)
    return refreshed.then(() => admit(tenant, request, call, clock.now()))
  }
}

function isOperator({ context }: CommandRequest): boolean {
  return operatorSources.includes(context?.requestSource ?? '')
}
