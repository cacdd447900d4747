import { tenantFeedHeader } from '@stratakv/cluster-records'
import {
  type Clock,
  type MethodBinding,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  streaming,
  type Timer,
} from '@stratakv/core'
import { changeDataMethods } from '@stratakv/proto'
import type { ChangeDataRequest } from '@stratakv/proto/cdcpb'
import type { Tenant } from './tenant.ts'
import type { Tenants } from './tenants.ts'

interface FeedGuardDeps {
  readonly clock: Clock
  readonly tenants: Tenants
}

type Feed = RpcStream<unknown, unknown>

const feedPaths = [changeDataMethods.eventFeed.path, changeDataMethods.eventFeedV2.path]
const checkIntervalMs = 500

/** Makes a tenant's change feed fail once a keyspace that it subscribes to is not enabled. Other methods are unchanged. */
export function guardFeeds(deps: FeedGuardDeps, next: MethodBinding): MethodBinding {
  if (next.style !== 'stream' || !feedPaths.includes(next.method.path)) return next
  return streaming(next.method, (feed) =>
    next.handle(feed.metadata(tenantFeedHeader) === 'true' ? guardFeed(deps, feed) : feed),
  )
}

function guardFeed({ clock, tenants }: FeedGuardDeps, feed: Feed): Feed {
  const subscribed = new Set<Tenant>()
  const ended = new AbortController()
  let timer: Timer | undefined
  /** Requests wait here, in order, while the state of a keyspace is being read. */
  let pending: Promise<void> | undefined

  const end = () => {
    timer?.cancel()
    ended.abort()
  }
  feed.signal.addEventListener('abort', end, { once: true })
  const fail = (error: RpcStatusError) => {
    end()
    feed.fail(error)
  }

  const check = ({ disabledReason }: Tenant) => {
    if (disabledReason === undefined || ended.signal.aborted) return
    fail(new RpcStatusError(rpcStatus.failedPrecondition, disabledReason))
  }
  const checkAll = () => {
    timer = clock.after(checkIntervalMs, checkAll)
    for (const tenant of subscribed) {
      void tenant.refresh(clock.now())
      check(tenant)
    }
  }

  const admit = (request: ChangeDataRequest, receive: (request: ChangeDataRequest) => void) => {
    const now = clock.now()
    // The encoding of a key leaves its first eight bytes, and thus its keyspace, unchanged.
    const tenant = tenants.of(request.startKey, now)
    const deliver = (admitted: ChangeDataRequest) => {
      if (tenant !== undefined) check(tenant)
      if (ended.signal.aborted) return
      if (tenant !== undefined) subscribed.add(tenant)
      timer ??= clock.after(checkIntervalMs, checkAll)
      receive(admitted)
    }

    const refreshed = tenant?.refresh(now)
    if (refreshed === undefined && pending === undefined) return deliver(request)

    // The keys point into the transport's buffer.
    const owned = { ...request, startKey: Uint8Array.from(request.startKey), endKey: Uint8Array.from(request.endKey) }
    const delivered: Promise<void> = Promise.all([pending, refreshed])
      .then(() => {
        if (pending === delivered) pending = undefined
        deliver(owned)
      })
      .catch((cause) => fail(new RpcStatusError(rpcStatus.internal, String(cause), { cause })))
    pending = delivered
  }

  return {
    peer: feed.peer,
    identity: feed.identity,
    signal: ended.signal,
    metadata: (name) => feed.metadata(name),
    onMessage: (receive) => feed.onMessage((request) => admit(request as ChangeDataRequest, receive)),
    onHalfClose: (notify) => feed.onHalfClose(notify),
    write: (message) => feed.write(message),
    onDrain: (notify) => feed.onDrain(notify),
    pause: () => feed.pause(),
    resume: () => feed.resume(),
    end() {
      end()
      feed.end()
    },
    fail,
  }
}
