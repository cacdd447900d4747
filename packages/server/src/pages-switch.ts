import type { Clock } from '@stratakv/core'
import type { ClusterAccess } from '@stratakv/dashboard'
import { textOf } from './cluster-access.ts'

export interface PagesSwitchDeps {
  readonly clock: Clock
  readonly askPlacementDriver: ClusterAccess['askPlacementDriver']
}

/** A change takes effect within this time, as in PD. */
const askEveryMs = 1000

/**
 * Returns a function that checks whether the dashboard is disabled with `pd-server.dashboard-address = "none"`. While
 * PD is unreachable the last known value is used, because the dashboard is most needed during an outage.
 */
export function pagesSwitch({ clock, askPlacementDriver }: PagesSwitchDeps): () => Promise<boolean> {
  let areOff: boolean | undefined
  let asking = Promise.resolve()
  let nextAskAt = clock.now()
  const ask = async () => {
    try {
      const answer = await askPlacementDriver('/pd/api/v1/config/pd-server')
      if (answer.status === 200) areOff = JSON.parse(textOf(answer))['dashboard-address'] === 'none'
    } catch {
      // PD is unreachable, which the dashboard reports itself.
    }
    areOff ??= false
  }
  return async () => {
    if (clock.now() >= nextAskAt) {
      nextAskAt = clock.now() + askEveryMs
      asking = ask()
    }
    // Wait for PD only while disabled or unknown. Otherwise the first request after re-enabling would be rejected.
    if (areOff !== false) await asking
    return areOff ?? false
  }
}
