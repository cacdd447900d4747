import { type PdHttpClient, PdHttpStatusError } from './pd-http.ts'

interface SafePointsResponse {
  readonly service_gc_safe_points: readonly { readonly service_id: string }[] | null
}

/** Returns the IDs of the services that have a safe point, or none if this PD does not list them. */
export async function fetchSafePointServices(pdHttp: PdHttpClient): Promise<string[]> {
  try {
    const { service_gc_safe_points: services } = await pdHttp.get<SafePointsResponse>('/gc/safepoint')
    return (services ?? []).map(({ service_id: id }) => id)
  } catch (error) {
    if (error instanceof PdHttpStatusError && error.status === 404) return []
    throw error
  }
}
