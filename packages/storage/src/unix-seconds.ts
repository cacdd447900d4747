import type { Clock } from '@stratakv/core'

/** The current time, as used for the expiry of raw values. */
export function unixSeconds(clock: Clock): number {
  return Math.floor(clock.unixMs() / 1000)
}
