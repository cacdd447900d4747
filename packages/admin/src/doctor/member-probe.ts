import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import { PdHttpClient, type PdHttpOptions } from '@stratakv/client/pd-http'
import { StrataError } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'

const timeoutMs = 5000

export interface SilentMember {
  readonly name: string
  readonly url: string
  readonly reason: string
}

/** Contacts every PD member at its advertised URL. Any member lists them, even without a leader. Empty if none does. */
export async function findSilentMembers(options: PdHttpOptions): Promise<SilentMember[]> {
  type Members = { readonly members: readonly { name: string; client_urls: readonly string[] }[] }
  const { members } = await new PdHttpClient(options).get<Members>('/members').catch((error: unknown) => {
    if (!(error instanceof StrataError)) throw error
    return { members: [] }
  })

  const probes = members.map(({ name, client_urls: [url = ''] }) => {
    const address = url.replace(/^https?:\/\/|\/$/g, '')
    return sendHttpRequest({
      method: 'GET',
      address,
      path: '/pd/api/v1/ping',
      security: options.security,
      timeoutMs,
    }).then(
      () => [],
      (error: unknown) => [{ name, url, reason: errorMessage(error) }],
    )
  })
  return (await Promise.all(probes)).flat()
}
