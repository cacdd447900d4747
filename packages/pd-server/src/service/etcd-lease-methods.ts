import { type MethodBinding, streaming } from '@stratakv/core'
import { etcdLeaseMethods } from '@stratakv/proto'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { bindEtcd, etcdHeader } from './etcd-call.ts'
import { toStatusError } from './pd-call.ts'

/** etcd's Lease service. */
export function etcdLeaseBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  return [
    bindEtcd(etcdLeaseMethods.leaseGrant, async (request) => {
      const { id, ttlSeconds } = await pd.etcd.leases.grant(request.ttl, request.id)
      return { header: etcdHeader(pd), id, ttl: ttlSeconds, error: '' }
    }),
    bindEtcd(etcdLeaseMethods.leaseRevoke, async ({ id }) => ({
      header: etcdHeader(pd, await pd.etcd.leases.revoke(id)),
    })),
    bindEtcd(etcdLeaseMethods.leaseTimeToLive, ({ id, keys }) => {
      const lease = pd.etcd.leases.get(id)
      return {
        header: etcdHeader(pd),
        id,
        ttl: lease === undefined ? -1 : Math.floor(lease.remainingMs / 1000),
        grantedTTL: lease?.ttlSeconds ?? 0,
        keys: keys ? pd.etcd.attachedTo(id).map(({ key }) => key) : [],
      }
    }),
    bindEtcd(etcdLeaseMethods.leaseLeases, () => ({
      header: etcdHeader(pd),
      leases: pd.etcd.leases.ids().map((id) => ({ id })),
    })),
    streaming(etcdLeaseMethods.leaseKeepAlive, (stream) => {
      stream.onMessage(({ id }) => {
        try {
          // A TTL of 0 tells the client that the lease is gone.
          const ttl = pd.etcd.leases.renew(id)?.ttlSeconds ?? 0
          if (!stream.write({ header: etcdHeader(pd), id, ttl })) stream.pause()
        } catch (error) {
          stream.fail(toStatusError(error))
        }
      })
      stream.onDrain(() => stream.resume())
      stream.onHalfClose(() => stream.end())
    }),
  ]
}
