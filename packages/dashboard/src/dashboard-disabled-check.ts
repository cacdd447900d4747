import type { Clock } from '@stratakv/core'
import { bodyText, type ClusterAccess } from './cluster-access.ts'

export interface DashboardDisabledCheckDeps {
  readonly clock: Clock
  readonly requestPlacementDriver: ClusterAccess['requestPlacementDriver']
}

/** How long the setting is cached. As in PD, a change takes effect within this time. */
const refreshIntervalMs = 1000

/**
 * Returns a function that checks whether the dashboard is disabled with `pd-server.dashboard-address = "none"`. While
 * PD is unreachable the last known value is used, because the dashboard is most needed during an outage.
 */
export function createDashboardDisabledCheck({
  clock,
  requestPlacementDriver,
}: DashboardDisabledCheckDeps): () => Promise<boolean> {
  let isDisabled: boolean | undefined
  let refreshing = Promise.resolve()
  let nextRefreshAt = clock.now()
  const refresh = async () => {
    try {
      const response = await requestPlacementDriver('/pd/api/v1/config/pd-server')
      if (response.status === 200) isDisabled = JSON.parse(bodyText(response))['dashboard-address'] === 'none'
    } catch {
      // PD is unreachable. The error is ignored here, because the dashboard itself reports PD outages.
    }
    isDisabled ??= false
  }

  return async () => {
    if (clock.now() >= nextRefreshAt) {
      nextRefreshAt = clock.now() + refreshIntervalMs
      refreshing = refresh()
    }
    // Block on the refresh only if the cached value is "disabled" or unknown, so that the first request after
    // re-enabling succeeds.
    if (isDisabled !== false) await refreshing
    return isDisabled ?? false
  }
}
