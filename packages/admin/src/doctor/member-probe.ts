import { PdHttpClient, type PdHttpOptions } from '@stratakv/client/pd-http'
import { StrataError } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'

const timeoutMs = 5000

export interface ProbedMember {
  readonly name: string
  readonly address: string
  /** `undefined` if it has responded. */
  readonly error: string | undefined
}

interface MembersResponse {
  readonly header: { readonly cluster_id: number }
  readonly members: readonly { readonly name: string; readonly client_urls: readonly string[] }[]
}

/** Contacts every PD member at its advertised address. Any member lists them, even without a leader. Empty if none does. */
export async function probeMembers({ endpoints, security }: PdHttpOptions): Promise<ProbedMember[]> {
  const list = (endpoint: string, signal: AbortSignal) =>
    new PdHttpClient({ endpoints: [endpoint], security }).get<MembersResponse>('/members', signal)

  // Asking all at once saves the timeout of a member that hangs.
  const listed = new AbortController()
  const first = await Promise.any(endpoints.map((endpoint) => list(endpoint, listed.signal))).catch(
    ({ errors }: AggregateError) => {
      for (const error of errors) if (!(error instanceof StrataError)) throw error
    },
  )
  listed.abort()

  const probes = (first?.members ?? []).map(async ({ name, client_urls: [url = ''] }) => {
    const address = url.replace(/^https?:\/\/|\/$/g, '')
    const timeout = AbortSignal.timeout(timeoutMs)
    const error = await list(address, timeout).then(
      ({ header }) => (header.cluster_id === first?.header.cluster_id ? undefined : 'another cluster listens there'),
      (cause: unknown) => (timeout.aborted ? `no response within ${timeoutMs} ms` : errorMessage(cause)),
    )
    return { name, address, error }
  })
  return Promise.all(probes)
}
