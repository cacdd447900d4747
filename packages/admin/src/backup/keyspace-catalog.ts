import { type PdHttpClient, PdHttpStatusError } from '@stratakv/client/pd-http'
import type { Keyspace } from './cluster.ts'
import { restoreTargetError } from './errors.ts'
import { type PdHttpDeps, withPdRetries } from './pd-http-calls.ts'

interface KeyspacePage {
  readonly keyspaces:
    | readonly { id: number; name: string; state: string; created_at: number; config?: Record<string, string> }[]
    | null
  readonly next_page_token: string
}

/** The states in the order in which a keyspace passes through them. Only `disabled` can be undone. */
export const keyspaceStates = ['enabled', 'disabled', 'archived', 'tombstone'] as const
export const keyspaceNamePattern = /^[-\w]{1,20}$/
export const defaultKeyspace: Keyspace = { id: 0, name: 'DEFAULT', state: 'enabled', config: {}, createdAt: 0 }

const pageSize = 1000

/** Reads and changes keyspaces through PD's HTTP API, because its gRPC API cannot create them. */
export class KeyspaceCatalog {
  readonly #deps: PdHttpDeps

  constructor(deps: PdHttpDeps) {
    this.#deps = deps
  }

  list(): Promise<readonly Keyspace[]> {
    return withPdRetries(this.#deps, () => this.#list())
  }

  /** See `RestoreCluster.putKeyspace`. Each attempt starts from PD's state, so it is safe to retry. */
  put({ id, name, config, state }: Keyspace): Promise<void> {
    const { pdHttp } = this.#deps
    return withPdRetries(this.#deps, async () => {
      const current = (await this.#list()).find((each) => each.name === name)
      const call = async (...args: Parameters<PdHttpClient['callV2']>) => {
        if (pdHttp === undefined) throw new PdHttpStatusError(args[1], 404, 'the custom PD has no HTTP API')
        await pdHttp.callV2(...args)
      }
      if (current === undefined) await this.#create({ id, name, config })
      else if (!equalConfigs(current.config, config)) {
        const removals = Object.fromEntries(Object.keys(current.config).map((key) => [key, null]))
        await call('PATCH', `/keyspaces/${name}/config`, { config: { ...removals, ...config } })
      }
      const [from, to] = [keyspaceStates.indexOf(current?.state ?? 'enabled'), keyspaceStates.indexOf(state)]
      for (const next of to < from ? [state] : keyspaceStates.slice(from + 1, to + 1))
        await call('PUT', `/keyspaces/${name}/state`, { state: next.toUpperCase() })
    })
  }

  /** PD up to 8.5 chooses the ID itself, and PD 6.5 cannot create keyspaces. */
  async #create({ id, name, config }: Pick<Keyspace, 'id' | 'name' | 'config'>): Promise<void> {
    const isCreated = (path: string, body: object) =>
      this.#deps.pdHttp?.callV2('POST', path, body).then(
        () => true,
        (error) => (error instanceof PdHttpStatusError && error.status === 404 ? false : Promise.reject(error)),
      )
    if ((await isCreated('/keyspaces/id', { id, name, config })) || (await isCreated('/keyspaces', { name, config })))
      return
    throw restoreTargetError(`its PD cannot create the keyspace ${name}. Restore one keyspace --into DEFAULT`)
  }

  async #list(): Promise<readonly Keyspace[]> {
    const { pdHttp } = this.#deps
    if (pdHttp === undefined) return [defaultKeyspace]
    const all: Keyspace[] = []
    try {
      for (let token = '0'; token !== '';) {
        const page = await pdHttp.callV2<KeyspacePage>('GET', `/keyspaces?limit=${pageSize}&page_token=${token}`)
        for (const { id, name, state, created_at: createdAt, config = {} } of page.keyspaces ?? [])
          all.push({ id, name, state: state.toLowerCase() as Keyspace['state'], createdAt, config })
        token = page.next_page_token
      }
    } catch (error) {
      // PD up to 6.5 has no HTTP API for keyspaces.
      if (error instanceof PdHttpStatusError && error.status === 404) return [defaultKeyspace]
      throw error
    }
    return all
  }
}

export function equalConfigs(left: Keyspace['config'], right: Keyspace['config']): boolean {
  const entries = Object.entries(left)
  return entries.length === Object.keys(right).length && entries.every(([key, value]) => right[key] === value)
}
