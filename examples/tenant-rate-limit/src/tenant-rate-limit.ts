import { keyspacePrefixBytes } from '@stratakv/api-v2'
import type { Parts } from '@stratakv/server'

/** How far a tenant may be ahead of its rate before its writes are rejected. */
const burstMs = 1000

/**
 * The part `flowControl`, with a write rate limit for each tenant in front of the default.
 * @param limits bytes per second per store, by the tenant's key prefix. The first matching prefix counts.
 */
export function tenantRateLimit(limits: Readonly<Record<string, number>>): NonNullable<Parts['flowControl']> {
  return async ({ createDefault, clock, apiVersion }) => {
    const next = await createDefault()
    // In API V2, a key starts with the prefix of its keyspace.
    const offset = apiVersion.hasKeyspaces ? keyspacePrefixBytes : 0
    const tenants = Object.entries(limits).map(([prefix, bytesPerSecond]) => {
      if (!(bytesPerSecond > 0)) throw new RangeError(`the limit of ${prefix} must be positive`)
      // `paidUntil` is the time at which the tenant's rate will have covered all its writes so far.
      return { prefix: new TextEncoder().encode(prefix), bytesPerSecond, paidUntil: 0 }
    })
    return {
      admit(request) {
        const { firstKey, writeBytes } = request
        const tenant =
          firstKey && tenants.find(({ prefix }) => prefix.every((byte, at) => firstKey[offset + at] === byte))
        if (tenant === undefined) return next.admit(request)
        const debtMs = Math.max(0, tenant.paidUntil - clock.now())
        if (debtMs > burstMs) return { retryAfterMs: Math.ceil(debtMs - burstMs) }
        const decision = next.admit(request)
        const costMs = (1000 * writeBytes) / tenant.bytesPerSecond
        if (decision === 'admitted') tenant.paidUntil = clock.now() + debtMs + costMs
        return decision
      },
      charge: (writeBytes, deadline, purpose) => next.charge(writeBytes, deadline, purpose),
      refund: (writeBytes) => next.refund(writeBytes),
    }
  }
}
