import type { RegionObserver } from '@stratakv/core'
import { type Check, is } from '@stratakv/core/internal'

const callbacks = {
  onBecomeLeader: is.optional(is.function),
  onLoseLeadership: is.optional(is.function),
  beforeHandover: is.optional(is.function),
  onHandoverAborted: is.optional(is.function),
  onRegionChange: is.optional(is.function),
  onWrite: is.optional(is.function),
}
const callbacksCheck = is.having<RegionObserver>(callbacks)

/** In a plain object, any other member whose name starts with `on` or `before` is rejected as a misspelt callback. */
export const regionObserverCheck: Check = (value) => {
  const violation = callbacksCheck(value)
  if (violation !== undefined || Object.getPrototypeOf(value) !== Object.prototype) return violation
  const unknown = Object.keys(value as object).find((name) => /^(on|before)/.test(name) && !(name in callbacks))
  if (unknown === undefined) return undefined
  return { path: `.${unknown}`, reason: `is not a known callback; use one of: ${Object.keys(callbacks).join(', ')}` }
}
